# A later trim becomes a gap once compaction has removed its events. Streams with TAG share a partition, and thus an order.

- name: follow stops before each gap, until the application accepts that gap
  stage: compacting
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a:TAG, values: [a]}
    - reader.follow: {prefixes: [RUN-]}
      save: {TOKEN: token}
    - reader.append: {stream: RUN-a:TAG, values: [b]}
    - reader.append: {stream: RUN-x:TAG, values: [x]}
    - reader.append: {stream: RUN-a:TAG, values: [c]}
    - &delete-x
      store.command: [ETRIM, RUN-x:TAG, ALL, FORCE]
    - &compact-x
      store.compaction: RUN-x:TAG
      await: {waiting: 0}
    - reader.follow: &follow {prefixes: [RUN-], token: TOKEN}
      expect: {error: Expired, mentions: "RUN-x.*allow_?expired", values: [b]}
      save: {ACCEPTED: time}
    - reader.follow: {<<: *follow, allowExpired: ACCEPTED}
      expect: {values: [b, c]}
    - reader.append: {stream: RUN-y:TAG, values: [y, d]}
    - &trim-y
      store.command: [ETRIM, RUN-y:TAG, KEEP, 1, FORCE]
    - &compact-y
      store.compaction: RUN-y:TAG
      await: {waiting: 0}
    - reader.follow: {<<: *follow, allowExpired: ACCEPTED}
      expect: {error: Expired, mentions: RUN-y, values: [b, c]}
    - reader.follow: {<<: *follow, allowExpired: true}
      expect: {values: [b, c, d]}
    - reader.follow: {prefixes: [RUN-]}
      expect: {values: [a, b, c, d]}

- name: a worker stops before each gap, until the application accepts that gap
  stage: compacting
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-a:TAG, values: [a]}
    - worker.work: &work {group: RUN-group, prefixes: [RUN-], names: [Added], until: [a]}
    - worker.append: {stream: RUN-a:TAG, values: [b]}
    - worker.append: {stream: RUN-x:TAG, values: [x]}
    - worker.append: {stream: RUN-a:TAG, values: [c]}
    - *delete-x
    - *compact-x
    - worker.work: {<<: *work, until: [c]}
      expect: {error: Expired, mentions: RUN-x, values: [b]}
    - worker.work: {<<: *work, until: [c]}
      expect: {error: Expired, mentions: "allow_?expired", values: []}
      save: {ACCEPTED: time}
    - worker.work: {<<: *work, until: [c], allowExpired: ACCEPTED}
      expect: {values: [c]}
    - worker.append: {stream: RUN-y:TAG, values: [y, d]}
    - *trim-y
    - *compact-y
    - worker.work: {<<: *work, until: [d], allowExpired: ACCEPTED}
      expect: {error: Expired, mentions: RUN-y, values: []}
    - worker.work: {<<: *work, until: [d], allowExpired: true}
      expect: {values: [d]}
    - worker.work: {<<: *work, group: RUN-new, until: [a, b, c, d]}

- name: a read model stops before each gap, until the application accepts that gap
  stage: compacting
  roles: &models {model: untyped, database: [sqlite]}
  also: &java {model: [java], database: [postgres]}
  steps:
    - &create
      database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - model.project: &model {name: RUN-model, tables: [entries], prefixes: [RUN-], names: [Added]}
    - model.append: {stream: RUN-x:TAG, values: [x]}
    - model.append: {stream: RUN-a:TAG, values: [a]}
    - *delete-x
    - *compact-x
    - model.project: *model
      expect: {error: Expired, mentions: "RUN-x.*allow_?expired"}
      save: {ACCEPTED: time}
    - model.project: &accepting {<<: *model, allowExpired: ACCEPTED}
    - model.append: {stream: RUN-y:TAG, values: [y, b]}
    - *trim-y
    - *compact-y
    - model.project: *accepting
      expect: {error: Expired, mentions: RUN-y}
    - model.reset: *accepting
      expect: {error: Expired, mentions: RUN-y, cleared: false}
    - database.values: entries
      expect: {values: [a]}
    - model.project: {<<: *model, allowExpired: true}
    - database.values: entries
      expect: {values: [a, b]}

- name: with onDeletion, a missed deletion stops a read model, but not its rebuild
  stage: compacting
  roles: *models
  also: *java
  steps:
    - *create
    - model.project: &deleting {<<: *model, onDeletion: true}
    - model.append: {stream: RUN-x:TAG, values: [x]}
    - model.append: {stream: RUN-a:TAG, values: [a]}
    - *delete-x
    - *compact-x
    - model.project: *deleting
      expect: {error: Expired, mentions: RUN-x}
    - model.reset: *deleting
    - model.project: *deleting
    - database.values: entries
      expect: {values: [a]}

- name: deletions of another tenant or of other event names stop no consumer
  stage: compacting
  roles: *models
  also: *java
  steps:
    - *create
    - model.append: {stream: RUN-a:TAG, values: [a]}
    - model.follow: {prefixes: [RUN-a]}
      save: {TOKEN: token}
    - model.work: &narrow-work {<<: *work, prefixes: [RUN-a, RUN-y]}
    - model.project: &narrow {<<: *model, prefixes: [RUN-a, RUN-y]}
    - model.append: {stream: RUN-x:TAG, values: [x]}
    - model.append: {stream: RUN-y:TAG, events: [{name: Paid, data: {value: y}}]}
    - model.append: {stream: RUN-a:TAG, values: [b]}
    - *delete-x
    - store.command: [ETRIM, RUN-y:TAG, ALL, FORCE]
    - *compact-x
    - *compact-y
    - model.follow: {prefixes: [RUN-a], token: TOKEN}
      expect: {values: [b]}
    - model.work: {<<: *narrow-work, until: [b]}
      expect: {values: [b]}
    - model.project: *narrow
    - model.reset: *narrow
    - model.project: *narrow
    - database.values: entries
      expect: {values: [a, b]}
