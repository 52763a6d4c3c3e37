# Of the muster image, which `docker-compose build` makes first:
#   docker build -t sit-distibuted-master .
#   docker run -p 8786:8786 -p 8787:8787 sit-distibuted-master --ip SERVER --port 30000
FROM muster:0.10.0
ENTRYPOINT ["/usr/bin/muster", "coordinator"]
