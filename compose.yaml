# SPG99 for development: POSTGRES_PASSWORD=secret docker compose up --wait
# docs/operations/docker.md says how to build the image, and how it differs from the postgres image.
services:
  db:
    image: spg99
    # The image is in no registry.
    pull_policy: never
    environment:
      # Only 'docker compose up' needs this variable.
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-}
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
