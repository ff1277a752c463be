services:
  web:
    build: .
    x-routes: ["notes.test:8000,tls=internal"]
    secrets: [db_password]
    depends_on:
      db: { condition: service_healthy }
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:8000/health
      interval: 5s
    deploy:
      replicas: 2
      update_config: { order: start-first }

  db:
    image: postgres:17-trixie
    environment:
      POSTGRES_USER: notes
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: [pgdata:/var/lib/postgresql/data]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U notes
      interval: 5s
      start_period: 60s

x-backup:
  schedule: "0 3 * * *"
  verify: "0 5 * * 0"

volumes:
  pgdata:
    x-backup:
      database: postgres
      check: test "$$(psql -U notes -Atc 'select count(*) from notes')" -gt 0

secrets:
  db_password:
    file: ./db_password.txt
