# Expired snapshots, receipts and system streams are no gaps, also for a consumer without prefixes. Such a consumer
# would fail at the trims of the other cases, so its case runs first.

- name: a consumer without prefixes ignores expired snapshots and receipts
  stage: first
  roles: {consumer: all, database: [postgres]}
  steps:
    - database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - consumer.execute: {key: request:TAG:1, fingerprint: a, append: [{stream: RUN-a:TAG, values: [RUN-a]}]}
    - store.command: [EAPPEND, RUN-a:TAG~, Snapshot, PAYLOAD, "[]"]
    - consumer.append: {stream: RUN-a:TAG, values: [RUN-b]}
    - store.command: [ETRIM, request:TAG:1, ALL, FORCE]
    - store.command: [ETRIM, RUN-a:TAG~, KEEP, 0, FORCE]
    - consumer.follow: {names: [Added]}
      expect: {values: [RUN-a, RUN-b]}
    - consumer.work: {group: RUN-group, names: [Added], until: [RUN-b]}
      expect: {values: [RUN-a, RUN-b]}
    - consumer.project: &model {name: RUN-model, tables: [entries], names: [Added]}
    - consumer.reset: *model
    - consumer.project: *model
    - database.values: entries
      expect: {values: [RUN-a, RUN-b]}

- name: a consumer ignores expired events of streams that begin with $
  roles: {consumer: untyped, database: [postgres]}
  steps:
    - database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - store.command: [EAPPEND, $RUN:TAG, Noted, PAYLOAD, "{}"]
    - consumer.append: {stream: RUN-a:TAG, values: [a]}
    - store.command: [ETRIM, $RUN:TAG, KEEP, 0, FORCE]
    - consumer.follow: &filter {prefixes: [$RUN, RUN-], names: [Added]}
      expect: {values: [a]}
    - consumer.work: {<<: *filter, group: RUN-group, until: [a]}
      expect: {values: [a]}
    - consumer.project: &prefixed {<<: *filter, name: RUN-model, tables: [entries]}
    - consumer.reset: *prefixed
