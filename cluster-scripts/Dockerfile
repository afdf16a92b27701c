# An image of one member.
#   docker build -f cluster-scripts/Dockerfile -t keelson .
#   docker run -p 127.0.0.1:2379:2379 -v keelson:/var/lib/keelson keelson
# Configure it with etcd's variables, such as -e ETCD_NAME=m1. By default it has no TLS and no
# authentication.

FROM node:26-slim AS build
WORKDIR /build
COPY package.json package-lock.json tsconfig.base.json LICENSE ./
COPY cluster-scripts cluster-scripts
COPY proto proto
COPY src src
RUN npm pack

FROM node:26-slim
RUN --mount=from=build,source=/build,target=/build \
    npm install --global --ignore-scripts /build/keelson-*.tgz \
    && npm cache clean --force \
    && install -d -m 700 -o node -g node /var/lib/keelson
# The user node, by number, so that Kubernetes can check runAsNonRoot.
USER 1000:1000
ENV MALLOC_ARENA_MAX=1 \
    ETCD_DATA_DIR=/var/lib/keelson \
    ETCD_AUTO_COMPACTION_RETENTION=1h \
    ETCD_AUTO_COMPACTION_NEAR_QUOTA=true \
    ETCD_LOCAL_ORIGINS_ONLY=true \
    ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 \
    ETCD_ADVERTISE_CLIENT_URLS=http://localhost:2379
VOLUME /var/lib/keelson
EXPOSE 2379 2380
ENTRYPOINT ["keelson"]
CMD ["server"]
