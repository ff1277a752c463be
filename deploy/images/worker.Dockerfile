# The worker image. Run "npm run build" first, then:
#   docker build -f deploy/images/worker.Dockerfile -t skep/worker deploy
# The worker uses the host's network and Docker Engine. See compose.yaml for how to run it.
ARG BASE=debian:13-slim
FROM ${BASE}
# Programs that the worker runs (nft and iptables only as a fallback). If the base has them, the build works offline.
RUN for program in bridge conntrack flock haproxy ip iptables-restore mkfifo mount nft nsenter setpriv unshare wg wireguard-go; do command -v "$program" || missing=yes; done; \
    [ -z "$missing" ] || { apt-get update && apt-get install -y --no-install-recommends \
      conntrack haproxy iproute2 iptables libstdc++6 mount nftables util-linux wireguard-go wireguard-tools && rm -rf /var/lib/apt/lists/*; }
COPY dist/release /usr/lib/skep
COPY images/worker-entrypoint.sh /usr/lib/skep/
ENV PATH=/usr/lib/skep/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
VOLUME /var/lib/skep
EXPOSE 9324 7789/udp 7790/udp 7791/udp
ENTRYPOINT ["/usr/lib/skep/worker-entrypoint.sh"]
