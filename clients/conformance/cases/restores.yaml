# The restore discards the events of `after_backup`, and makes the sequences of each partition jump.

- name: follow fails after a discarded event, also once the partition has grown
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a]}
  after_backup:
    - reader.append: {stream: RUN-a, values: [discarded]}
    - reader.follow: {prefixes: [RUN-]}
      save: {TOKEN: token}
  after_restore:
    - &diverges
      reader.follow: {prefixes: [RUN-], token: TOKEN}
      expect: {error: Diverged, mentions: "an empty token|subscribe from the start", values: []}
    - reader.append: {stream: RUN-a, values: [b, c]}
    - *diverges
    - reader.follow: {prefixes: [RUN-]}
      expect: {values: [a, b, c]}

- name: follow continues across the jump
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a]}
    - reader.follow: {prefixes: [RUN-]}
      save: {TOKEN: token}
  after_backup:
    - reader.append: {stream: RUN-a, values: [discarded]}
  after_restore:
    - reader.follow: {prefixes: [RUN-], token: TOKEN}
      expect: {values: []}
      save: {BEFORE: token}
    - reader.append: {stream: RUN-a, values: [b]}
    - reader.follow: {prefixes: [RUN-], token: BEFORE}
      expect: {values: [b]}
      save: {AFTER: token}
    - reader.append: {stream: RUN-a, values: [c]}
    - reader.follow: {prefixes: [RUN-], token: AFTER}
      expect: {values: [c]}

- name: follow tells a jump from a trim
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a:TAG, values: [a]}
    - reader.append: {stream: RUN-other:TAG, values: [x]}
  after_restore:
    - reader.append: {stream: RUN-other:TAG, values: [y]}
    - reader.append: {stream: RUN-a:TAG, values: [b]}
    - store.command: [ETRIM, RUN-other:TAG, ALL, FORCE]
    - reader.follow: {prefixes: [RUN-a]}
      expect: {values: [a, b]}
    - reader.follow: {prefixes: [RUN-other]}
      expect: {values: []}

- name: a worker continues across the jump
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-a, values: [a]}
  after_backup:
    - worker.append: {stream: RUN-a, values: [discarded]}
    - worker.work: {group: RUN-group, prefixes: [RUN-], until: [discarded]}
  after_restore:
    - worker.append: {stream: RUN-a, values: [b]}
    - worker.work: {group: RUN-group, prefixes: [RUN-], until: [b]}
      expect: {values: [a, b]}

- name: a read model with a discarded event needs a rebuild
  roles: &models {model: untyped, database: all}
  also: &java {model: [java], database: [postgres]}
  steps:
    - &create
      database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - model.append: {stream: RUN-a, values: [a]}
  after_backup:
    - model.append: {stream: RUN-a, values: [discarded]}
    - model.project: &model {name: RUN-model, tables: [entries], prefixes: [RUN-], names: [Added]}
  after_restore:
    - model.append: {stream: RUN-a, values: [b, c]}
    - model.project: *model
      expect: {error: Diverged, mentions: rebuild}
    - database.values: entries
      expect: {values: [a, discarded]}
    - model.reset: *model
    - model.project: *model
    - database.values: entries
      expect: {values: [a, b, c]}

- name: a read model continues across the jump
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: *model
  after_backup:
    - model.append: {stream: RUN-a, values: [discarded]}
  after_restore:
    - model.project: *model
    - model.append: {stream: RUN-a, values: [b]}
    - model.project: *model
    - model.append: {stream: RUN-a, values: [c]}
    - model.project: *model
    - database.values: entries
      expect: {values: [a, b, c]}
