# A whole pool on this machine: docs/pools/docker.md.
#   docker-compose build && docker-compose up
#   docker-compose run --rm run --llm_name EleutherAI/pythia-14m --tasks tinyMMLU,tinyHellaswag
x-muster: &muster
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: {driver: json-file, options: {max-size: 20m, max-file: "5"}}  # Docker's default never rotates.

x-worker: &worker
  <<: *muster
  image: muster-worker:0.10.0
  depends_on: {server: {condition: service_healthy}}

# Comes back with what it stores, so that nobody has to copy it when it stops for a moment.
x-storage: &storage
  <<: *worker
  command: ["worker", "--ip", "server", "--token_file", "/run/muster/worker.token", "--role", "storage", "--status_port", "8787", "--drain", "0"]

services:
  # It shares the folder of its socket with the server, and nothing reaches it over a network.
  sql:
    <<: *muster
    image: muster-sql:0.10.0
    build: {context: ., dockerfile: docker/Dockerfile, target: muster-sql}
    network_mode: none
    volumes: ["sql:/var/lib/muster-sql", "sql-socket:/run/muster-sql"]
    healthcheck: {test: ["CMD", "/usr/lib/postgresql/15/bin/pg_isready", "-q", "-h", "/run/muster-sql"], interval: 1s, timeout: 3s, retries: 60}

  server:
    <<: *muster
    image: muster:0.10.0
    build: {context: ., dockerfile: docker/Dockerfile, target: muster}
    command: ["server", "--ip", "0.0.0.0", "--database", "postgresql:///muster?host=/run/muster-sql", "--token_dir", "/run/muster", "--operator_token_dir", "/run/muster-operator", "--idle_after_takeover"]
    environment: {MUSTER_ADDRESS: "${MUSTER_ADDRESS:-}"}
    ports: ["30000:30000"]
    depends_on: {sql: {condition: service_healthy}}
    volumes: ["server:/var/lib/muster", "tokens:/run/muster", "operator:/run/muster-operator", "sql-socket:/run/muster-sql:ro"]
    healthcheck: {test: ["CMD", "/usr/bin/muster", "health"], interval: 2s, timeout: 5s, retries: 60}  # The others wait for it; those are looked at as the image says, every 10 s.

  # http://THIS_MACHINE:30001. It reads the database beside the server, and acts for those who are signed in: no other service has its token.
  # What `./dev package` made it offers to who lends a machine. MUSTER_ADDRESS: where such a machine finds the server, if not where the pages are.
  # More flags, as for TLS, are a `command` in a docker-compose.override.yml.
  website:
    <<: *muster
    image: muster:0.10.0
    entrypoint: ["/usr/bin/muster", "website", "--listen", "0.0.0.0:30001", "--ip", "server", "--token_file", "/run/muster-operator/operator.token", "--database", "postgresql:///muster?host=/run/muster-sql", "--downloads", "/downloads"]
    environment: {MUSTER_ADDRESS: "${MUSTER_ADDRESS:-}"}
    ports: ["30001:30001"]
    depends_on: {server: {condition: service_healthy}}
    volumes: ["website:/var/lib/muster", "operator:/run/muster-operator:ro", "sql-socket:/run/muster-sql:ro", "./downloads:/downloads:ro"]

  # Mails wait until it knows a mail server: MUSTER_SMTP=smtp://USER@HOST:587, MUSTER_SMTP_PASSWORD, MUSTER_MAIL_FROM, MUSTER_URL in the file .env.
  email:
    <<: *muster
    image: muster:0.10.0
    command: ["mailer", "--database", "postgresql:///muster?host=/run/muster-sql"]
    environment:
      MUSTER_SMTP: "${MUSTER_SMTP:-}"
      MUSTER_SMTP_PASSWORD: "${MUSTER_SMTP_PASSWORD:-}"
      MUSTER_MAIL_FROM: "${MUSTER_MAIL_FROM:-}"
      MUSTER_URL: "${MUSTER_URL:-}"
    depends_on: {server: {condition: service_healthy}}
    volumes: ["email:/var/lib/muster", "sql-socket:/run/muster-sql:ro"]

  coordinator:
    <<: *muster
    image: muster:0.10.0
    command: ["coordinator", "--ip", "server", "--token_file", "/run/muster/coordinator.token"]
    depends_on: {server: {condition: service_healthy}}
    # A job's requests go to /var/tmp, because /tmp is memory here.
    volumes: ["coordinator:/var/lib/muster", "tokens:/run/muster:ro", "/var/tmp"]

  storage-1:
    <<: *storage
    build: {context: ., dockerfile: docker/Dockerfile, target: muster-worker}
    volumes: ["storage-1:/var/lib/muster", "tokens:/run/muster:ro"]
  storage-2:
    <<: *storage
    volumes: ["storage-2:/var/lib/muster", "tokens:/run/muster:ro"]

  worker:
    <<: *worker
    command: ["worker", "--ip", "server", "--token_file", "/run/muster/worker.token", "--role", "compute", "--priority", "normal", "--status_port", "8787", "--drain", "5s"]
    deploy: {replicas: 2}
    volumes: ["/var/lib/muster", "models:/var/lib/muster/.cache/huggingface", "tokens:/run/muster:ro"]

  # Workers that run any model. None starts by default: docker-compose up -d --scale transformers-worker=2
  transformers-worker:
    <<: *worker
    image: muster-worker-transformers:0.10.0
    build: {context: ., dockerfile: docker/Dockerfile, target: muster-worker-transformers}
    command: ["worker", "--ip", "server", "--token_file", "/run/muster/worker.token", "--role", "compute", "--priority", "normal", "--status_port", "8787", "--drain", "5s"]
    deploy: {replicas: 0}
    volumes: ["/var/lib/muster", "models:/var/lib/muster/.cache/huggingface", "tokens:/run/muster:ro"]

  # A worker for GGUF files. It is built and started only by name: docker-compose up -d --scale llama-worker=2 llama-worker
  llama-worker:
    <<: *worker
    image: muster-worker-llama:0.10.0
    build: {context: ., dockerfile: docker/Dockerfile, target: muster-worker-llama}
    command: ["worker", "--ip", "server", "--token_file", "/run/muster/worker.token", "--role", "compute", "--priority", "normal", "--status_port", "8787", "--drain", "5s"]
    profiles: [llama]
    volumes: ["/var/lib/muster", "models:/var/lib/muster/.cache/huggingface", "tokens:/run/muster:ro"]

  # A researcher: not part of the pool, and started by the command above alone.
  run:
    <<: *worker
    profiles: [run]
    restart: "no"
    entrypoint: ["/usr/bin/muster", "run", "--ip", "server", "--token_file", "/run/muster/researcher.token"]
    volumes: ["models:/var/lib/muster/.cache/huggingface", "tokens:/run/muster:ro"]
    healthcheck: {disable: true}

volumes: {sql: {}, sql-socket: {}, server: {}, tokens: {}, operator: {}, website: {}, email: {}, coordinator: {}, storage-1: {}, storage-2: {}, models: {}}
