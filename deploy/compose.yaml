# A single-node cluster for trying out Skep on the Docker Engine that runs this file:
#
#   npm ci && npm run build
#   docker compose -f deploy/compose.yaml up --build --detach
#   docker compose -f deploy/compose.yaml exec manager swarmctl init --advertise-addr ADDRESS-OF-THIS-MACHINE
#   docker compose -f deploy/compose.yaml exec manager swarmctl service create --name web --publish 8080:80 nginx
#
# To keep full logs and a longer history in Redis, choose a password and add the "redis" profile:
#
#   export SKEP_REDIS_PASSWORD=$(openssl rand -hex 16)
#   docker compose -f deploy/compose.yaml --profile redis up --detach
#   echo "$SKEP_REDIS_PASSWORD" | docker compose -f deploy/compose.yaml exec -T manager swarmctl secret create redis -
#   docker compose -f deploy/compose.yaml exec manager \
#     swarmctl cluster update --archive redis://127.0.0.1 --archive-password-secret redis
#
# The manager and worker share one identity and form one node. Tasks run as containers on the host's engine, so they
# keep running after "docker compose down". Remove the services with swarmctl first.
services:
  manager:
    image: ${SKEP_MANAGER_IMAGE:-skep/manager}
    build:
      context: .
      dockerfile: images/manager.Dockerfile
      args:
        BASE: ${SKEP_BASE_IMAGE:-debian:13-slim}
    # Other machines reach the manager at the address it advertises: on port 2377, Docker clients on 2376, and
    # browsers on 2378.
    network_mode: host
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    read_only: true
    # More than a task's share of a busy machine. An I/O weight would keep it from starting on some kernels.
    cpu_shares: 10240
    restart: unless-stopped
    environment:
      SKEP_STATE_DIR: ${SKEP_STATE_DIR:-/var/lib/skep}
    volumes:
      - ${SKEP_STATE_DIR:-/var/lib/skep}:${SKEP_STATE_DIR:-/var/lib/skep}
      - run:/run/skep

  worker:
    image: ${SKEP_WORKER_IMAGE:-skep/worker}
    build:
      context: .
      dockerfile: images/worker.Dockerfile
      args:
        BASE: ${SKEP_BASE_IMAGE:-debian:13-slim}
    # The worker configures the host network (NET_ADMIN). It uses the host's PID namespace to reach container networks
    # and resolv.conf files, the engine's disk, and the host's nft and iptables (SYS_*). CHOWN sets file owners.
    network_mode: host
    pid: host
    cap_add: [CHOWN, NET_ADMIN, SYS_ADMIN, SYS_CHROOT, SYS_PTRACE]
    security_opt: ['apparmor:unconfined', 'no-new-privileges:true']
    cpu_shares: 10240
    restart: unless-stopped
    environment:
      SKEP_STATE_DIR: ${SKEP_STATE_DIR:-/var/lib/skep}
      SKEP_SECRETS_DIR: ${SKEP_SECRETS_DIR:-/run/skep-secrets}
    volumes:
      # Same path as on the host, because the engine resolves the worker's bind mounts there.
      - ${SKEP_STATE_DIR:-/var/lib/skep}:${SKEP_STATE_DIR:-/var/lib/skep}
      # In memory, like /run.
      - ${SKEP_SECRETS_DIR:-/run/skep-secrets}:${SKEP_SECRETS_DIR:-/run/skep-secrets}
      - run:/run/skep
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock

  redis:
    profiles: [redis]
    image: ${SKEP_REDIS_IMAGE:-redis:8}
    # Checked here, because Compose would demand a required variable even without the profile.
    entrypoint:
      - sh
      - -c
      - >-
        exec redis-server --bind 127.0.0.1 --dir /data --appendonly yes
        --requirepass "$${SKEP_REDIS_PASSWORD:?is not set. Set it to a password for Redis.}"
    # Shares the manager's loopback interface, so that no port is open to other machines.
    network_mode: host
    user: '999:999'
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    read_only: true
    restart: unless-stopped
    environment:
      SKEP_REDIS_PASSWORD: ${SKEP_REDIS_PASSWORD:-}
    volumes:
      - redis:/data

volumes:
  redis:
  run:
