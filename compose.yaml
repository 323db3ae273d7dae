# SPG99 for development: docker compose up --build --wait
# docs/operations/docker.md says how the image differs from the postgres image.
services:
  db:
    image: spg99
    build:
      context: .
      args:
        BASE: ${SPG99_IMAGE_BASE:-debian:13-slim}
    # The image is in no registry.
    pull_policy: never
    environment:
      # Choose another one before you publish the port on another address.
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-secret}
      POSTGRES_DB: app
      SPG99_ALLOW_PLAINTEXT: "true"
    ports:
      - 127.0.0.1:5432:5432
      # The API and the Console. 'docker compose logs' has a link that logs you in.
      - 127.0.0.1:8080:8080
    volumes:
      - data:/var/lib/spg99

volumes:
  data:
