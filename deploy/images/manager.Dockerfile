# The manager image. Run "npm run build" first, then:
#   docker build -f deploy/images/manager.Dockerfile -t skep/manager deploy
ARG BASE=debian:13-slim
FROM ${BASE}
# Node.js needs libstdc++, and the log store needs flock. If the base image has both, the build works offline.
RUN { command -v flock && [ -e /usr/lib/x86_64-linux-gnu/libstdc++.so.6 ]; } || { \
      apt-get update && apt-get install -y --no-install-recommends libstdc++6 util-linux && rm -rf /var/lib/apt/lists/*; }
COPY dist/release /usr/lib/skep
ENV PATH=/usr/lib/skep/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
# The node identity and the Raft log. Without them, a restarted manager cannot resume its membership.
VOLUME /var/lib/skep
EXPOSE 2376 2377 2378 9323
ENTRYPOINT ["skep-manager"]
