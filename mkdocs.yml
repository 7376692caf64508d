# The documentation site. Build it with .ci/site.
site_name: SierraDB
site_description: A replicated database for event sourcing that speaks the Redis protocol
# Without SITE_URL, the links in llms.txt start at the root of the host.
site_url: !ENV [SITE_URL, ""]
site_dir: target/site
use_directory_urls: false
# Once the repository is public, set repo_url. Links to source files then lead there instead of to copies.

theme:
  name: material
  font: false # system fonts, so that the site loads nothing from other hosts
  icon:
    logo: material/database
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
  features:
    - content.code.copy
    - navigation.footer
    - navigation.indexes
    - navigation.prune
    - navigation.tabs
    - search.highlight

plugins:
  - search:
      # Also splits names such as sync.policy and scrub_state into words.
      separator: '[\s\-,:;!?=\[\]()"`/._]+'
  - llmstxt:
      full_output: llms-full.txt
      markdown_description: >-
        SierraDB is not Redis: streams of events are its only data type, and it has its own commands, such as
        `EAPPEND`, `ESCAN` and `EFEED`. The command reference lists every supported command with its syntax.
        The clients for Python, TypeScript and Go provide `decide`, `project` and `work`.
      sections:
        Start: [start/*.md]
        Concepts: [concepts/*.md]
        Develop: [develop/*.md]
        Java: [java/*.md]
        Reference: [reference/*.md] # includes the commands
        Operate: [operate/*.md]

hooks:
  - .ci/mkdocs/hooks.py

markdown_extensions:
  - tables
  - pymdownx.highlight:
      pygments_lang_class: true # keeps the languages of code blocks in llms-full.txt
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

exclude_docs: |
  /examples/lib/
  /examples/node_modules/
  /examples/target/
  /examples/package*.json

extra:
  # Former addresses of pages. hooks.py writes a redirect for each.
  redirects:
    cluster.md: operate/cluster.md
    damage.md: operate/corruption.md
    develop/filter-rollbacks.md: reference/consumer-groups.md
    java/spring-configuration.md: reference/spring-configuration.md
    operations.md: operate/deploy.md
    security.md: operate/security.md
    internals/data-directory.md: reference/data-directory.md
    internals/file-format.md: reference/file-format.md
    internals/index-format.md: reference/index-format.md
    internals/recovery.md: reference/recovery.md

# Search skips these pages.
not_in_nav: |
  /repository/README.md

nav:
  - Start:
      - index.md
      - start/install.md
      - start/tutorial.md
      - repository/CHANGELOG.md
  - Concepts:
      - concepts/streams-and-partitions.md
      - concepts/guarantees.md
      - concepts/choosing-a-consumer.md
      - concepts/deleting-events.md
      - concepts/comparison.md
      - concepts/glossary.md
  - Develop:
      - Clients:
          - develop/clients.md
          - develop/python.md
          - develop/typescript.md
          - develop/go.md
      - Decide:
          - develop/rules-across-entities.md
          - develop/unique-values.md
          - develop/deadlines.md
      - Follow:
          - develop/feed.md
          - develop/read-models.md
          - develop/deploying-read-models.md
          - develop/sqlalchemy.md
          - operate/kafka.md
      - Work:
          - develop/consumer-groups.md
      - Plain commands and Redis Streams:
          - start/quickstart.md
          - develop/redis-libraries.md
          - develop/concurrency-and-retries.md
          - develop/transactions.md
          - develop/reading-events.md
          - develop/subscriptions.md
          - develop/redis-streams.md
          - develop/redis-streams-groups.md
  - Java:
      - java/client.md
      - java/events.md
      - java/aggregates.md
      - java/subscriptions.md
      - java/projections.md
      - java/reactions.md
      - java/deadlines.md
      - java/handler-failures.md
      - java/versioning.md
      - java/deleting-events.md
      - java/testing.md
      - java/spring.md
      - java/axon.md
      - java/embedding.md
  - Operate:
      - Deployment:
          - operate/checklist.md
          - operate/deploy.md
          - operate/configure.md
          - repository/docker/README.md
          - repository/deploy/kubernetes/README.md
          - operate/cluster.md
          - operate/cluster-changes.md
          - operate/cluster-cells.md
          - operate/upgrade.md
      - Security:
          - operate/security.md
          - operate/permissions.md
          - operate/tls.md
      - Monitoring:
          - operate/monitoring.md
          - operate/console.md
      - Data:
          - operate/backup.md
          - operate/restore.md
          - operate/disaster-recovery.md
          - operate/capacity.md
          - operate/retention.md
          - operate/cold-storage.md
          - operate/gdpr.md
          - operate/import-export.md
          - operate/search.md
          - operate/migrate.md
      - Problems:
          - operate/emergency.md
          - operate/troubleshooting.md
          - operate/corruption.md
          - operate/data-loss.md
  - Reference:
      - Commands:
          - reference/commands/index.md # hooks.py adds the other command pages
      - reference/protocol.md
      - reference/feed.md
      - reference/checkpoints.md
      - reference/consumer-groups.md
      - reference/kafka.md
      - reference/client-conventions.md
      - reference/clients.md
      - reference/java-client.md
      - reference/spring-configuration.md
      - reference/redis-compatibility.md
      - reference/errors.md
      - reference/configuration.md
      - reference/command-line.md
      - reference/metrics.md
      - reference/limits.md
      - reference/backup.md
      - reference/import.md
      - reference/changelog-0.1.0.md
      - On-disk format:
          - reference/data-directory.md
          - reference/file-format.md
          - reference/index-format.md
          - reference/recovery.md
  - Internals:
      - internals/architecture.md
      - internals/storage-engine.md
      - internals/replication.md
      - internals/design-decisions.md
      - internals/benchmarks.md
      - Contributing:
          - repository/CONTRIBUTING.md
          - internals/development.md
          - internals/testing.md
          - internals/api-compatibility.md
          - internals/releasing.md
