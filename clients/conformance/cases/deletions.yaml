# A consumer sees the store as it was at its first start, and then every change in order. These cases cover trims before
# the start, and later trims until their compaction. Streams with TAG share a partition, and thus an order.

- name: follow starts at the events that exist
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-deleted:TAG, values: [x]}
    - reader.append: {stream: RUN-a:TAG, values: [y, a]}
    - store.command: [ETRIM, RUN-deleted:TAG, ALL, FORCE]
    - store.command: [ETRIM, RUN-a:TAG, KEEP, 1, FORCE]
    - reader.follow: {prefixes: [RUN-]}
      expect: {values: [a]}
    - reader.follow: {prefixes: [RUN-], allowExpired: true}
      expect: {values: [a]}

- name: follow receives the events of later trims
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a:TAG, values: [a]}
    - reader.follow: {prefixes: [RUN-]}
      save: {TOKEN: token}
    - reader.append: {stream: RUN-deleted:TAG, values: [b]}
    - reader.append: {stream: RUN-a:TAG, values: [c, d]}
    - store.command: [ETRIM, RUN-deleted:TAG, ALL, FORCE]
    - store.command: [ETRIM, RUN-a:TAG, KEEP, 1, FORCE]
    - reader.follow: {prefixes: [RUN-], token: TOKEN}
      expect: {values: [b, c, d]}
    - reader.follow: {prefixes: [RUN-], token: TOKEN, allowExpired: true}
      expect: {values: [b, c, d]}
    - reader.read: {stream: RUN-deleted:TAG}
      expect: {values: []}

- name: follow receives no erased payload, in either order of deletion and erasure
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a:TAG, values: [a]}
    - reader.follow: &follow {prefixes: [RUN-], names: [Added]}
      save: {TOKEN: token}
    - reader.append: {stream: RUN-x:TAG, values: [x]}
    - reader.append: {stream: RUN-y:TAG, values: [y]}
    - reader.append: {stream: RUN-a:TAG, values: [b]}
    - reader.erase: {stream: RUN-x:TAG}
    - store.command: [ETRIM, RUN-x:TAG, ALL, FORCE]
    - store.command: [ETRIM, RUN-y:TAG, ALL, FORCE]
    - reader.erase: {stream: RUN-y:TAG}
    - reader.follow: {<<: *follow, token: TOKEN}
      expect: {values: [b]}

- name: a new group starts at the events that exist
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-deleted:TAG, values: [x]}
    - worker.append: {stream: RUN-a:TAG, values: [y, a]}
    - store.command: [ETRIM, RUN-deleted:TAG, ALL, FORCE]
    - store.command: [ETRIM, RUN-a:TAG, KEEP, 1, FORCE]
    - worker.work: &work {group: RUN-group, prefixes: [RUN-], names: [Added], until: [a]}
      expect: {values: [a]}

- name: a worker receives the events of later trims
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-a:TAG, values: [a]}
    - worker.work: *work
    - worker.append: {stream: RUN-a:TAG, values: [b]}
    - store.command: [ETRIM, RUN-a:TAG, ALL, FORCE]
    - worker.append: {stream: RUN-a:TAG, values: [c, d]}
    - store.command: [ETRIM, RUN-a:TAG, KEEP, 1, FORCE]
    - worker.work: {<<: *work, until: [d]}
      expect: {values: [b, c, d]}

# The stopped group of the first stage needs every event named Added, and would block these trims.
- name: a worker deletes the stream that it handles
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-a, events: [{name: Closed, data: {}}, {name: Paid, data: {value: a}}]}
    - worker.work: &deleter {group: RUN-group, prefixes: [RUN-], names: [Paid], until: [a], deleteStreams: true}
      expect: {values: [a]}
    - worker.read: {stream: RUN-a}
      expect: {values: []}
    - worker.append: {stream: RUN-a, events: [{name: Paid, data: {value: b}}]}
    - worker.work: {<<: *deleter, until: [b]}
      expect: {values: [b]}

- name: a read model receives the events of later trims
  roles: &models {model: untyped, database: [sqlite]}
  also: &java {model: [java], database: [postgres]}
  steps:
    - &create
      database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - model.project: &model {name: RUN-model, tables: [entries], prefixes: [RUN-], names: [Added]}
    - model.append: {stream: RUN-deleted, values: [a]}
    - model.append: {stream: RUN-a, values: [b, c]}
    - store.command: [ETRIM, RUN-deleted, ALL, FORCE]
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - model.project: *model
    - database.values: entries
      expect: {values: [a, b, c]}

- name: with onDeletion, a read model and its rebuild agree after a deletion
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [x]}
    - model.append: {stream: RUN-b, values: [b]}
    - model.project: &deleting {<<: *model, onDeletion: true}
    - model.append: {stream: RUN-a, values: [y]}
    - store.command: [ETRIM, RUN-a, ALL, FORCE]
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: *deleting
    - database.values: entries
      expect: {values: [a, b]}
    - model.reset: *deleting
      expect: {cleared: true}
    - model.project: *deleting
    - database.values: entries
      expect: {values: [a, b]}

- name: with onDeletion, an earlier deletion is no gap
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-deleted, values: [x]}
    - model.append: {stream: RUN-a, values: [a]}
    - store.command: [ETRIM, RUN-deleted, ALL, FORCE]
    - model.project: *deleting
    - database.values: entries
      expect: {values: [a]}

- name: with onDeletion, an earlier trim of a part of a stream needs an acceptance
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [x, a]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - model.project: *deleting
      expect: {error: Expired, mentions: "RUN-a.*allow_?expired"}
      save: {ACCEPTED: time}
    - model.project: {<<: *deleting, allowExpired: ACCEPTED}
    - model.reset: *deleting
      expect: {error: Expired, cleared: false}

- name: without onDeletion, an earlier deletion needs one acceptance
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-deleted, values: [x]}
    - model.append: {stream: RUN-a, values: [a]}
    - store.command: [ETRIM, RUN-deleted, ALL, FORCE]
    - model.project: *model
      expect: {error: Expired, mentions: "RUN-deleted.*allow_?expired"}
      save: {ACCEPTED: time}
    - model.project: &accepting {<<: *model, allowExpired: ACCEPTED}
    - model.append: {stream: RUN-a, values: [b]}
    - model.project: *model
    - database.values: entries
      expect: {values: [a, b]}

- name: without onDeletion, reset needs an acceptance after a deletion
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-deleted, values: [x]}
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: *model
    - store.command: [ETRIM, RUN-deleted, ALL, FORCE]
    - model.reset: *model
      expect: {error: Expired, mentions: "RUN-deleted.*allow_?expired", cleared: false}
      save: {ACCEPTED: time}
    - model.reset: *accepting
      expect: {cleared: true}
    - model.project: *accepting
    - database.values: entries
      expect: {values: [a]}

- name: a rebuild starts at the reset, also in another language
  roles: {model: untyped, second: untyped, database: [sqlite]}
  also: {model: [java], second: [java], database: [postgres]}
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: &versioned {<<: *model, filterVersion: 1}
    - model.reset: *versioned
    - store.command: [ETRIM, RUN-a, ALL, FORCE]
    - second.project: *versioned
    - database.values: entries
      expect: {values: [a]}

- name: with onDeletion, an earlier deletion does not prevent a wider filter
  roles: *models
  steps:
    - *create
    - model.append: {stream: RUN-deleted, events: [{name: Paid, data: {value: x}}]}
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: *deleting
    - store.command: [ETRIM, RUN-deleted, ALL, FORCE]
    - model.append: {stream: RUN-a, events: [{name: Paid, data: {value: b}}]}
    - model.project: {<<: *deleting, names: [Added, Paid], filterVersion: 1}
    - database.values: entries
      expect: {values: [a, b]}
