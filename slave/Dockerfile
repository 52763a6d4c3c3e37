# Of the muster-worker-transformers image, which `docker-compose build` makes first:
#   docker build -t sit-distributed-slave .
#   docker run --restart=unless-stopped sit-distributed-slave --ip SERVER --port 30000
FROM muster-worker-transformers:0.10.0
ENTRYPOINT ["/usr/bin/muster", "worker", "--status_port", "8787", "--log_level", "info"]
