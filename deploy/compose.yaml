# A single-node cluster for trying out Skep on the Docker Engine that runs this file:
#
#   npm ci && npm run build
#   docker compose -f deploy/compose.yaml up --build --detach
#   docker compose -f deploy/compose.yaml exec manager swarmctl init --advertise-addr ADDRESS-OF-THIS-MACHINE
#   docker compose -f deploy/compose.yaml exec manager swarmctl service create --name web --publish 8080:80 nginx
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
    # Other machines reach the manager at the address it advertises: on port 2377, and Docker clients on 2376.
    network_mode: host
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    read_only: true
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

volumes:
  run:
