# The drivers may read neither `$erased` nor the other tenant's streams, which share the partition. Only followers and
# read models without `onDeletion` may have a prefix that matches unreadable streams.

- name: followers and workers need no permission for the tombstones
  stage: restricted
  roles: {consumer: all}
  steps:
    - &append-other
      store.command: [EAPPEND, other-RUN:TAG, Added, PAYLOAD, '{"value":"x"}']
    - consumer.append: {stream: own-RUN:TAG, values: [y, a]}
    - &delete-other
      store.command: [ETRIM, other-RUN:TAG, ALL, FORCE]
    - store.command: [ETRIM, own-RUN:TAG, KEEP, 1, FORCE]
    - consumer.follow: &filter {prefixes: [own-RUN, other-RUN], names: [Added]}
      expect: {values: [a]}
      save: {TOKEN: token}
    - consumer.work: &work {group: RUN-group, prefixes: [own-RUN], names: [Added], until: [a]}
      expect: {values: [a]}
    - *append-other
    - consumer.append: {stream: own-RUN:TAG, values: [b]}
    - *delete-other
    - store.command: [ETRIM, own-RUN:TAG, ALL, FORCE]
    - consumer.follow: {<<: *filter, token: TOKEN}
      expect: {values: [b]}
    - consumer.work: {<<: *work, until: [b]}
      expect: {values: [b]}

- name: only the tenant's own deletions stop its read model
  stage: restricted
  roles: {model: untyped, database: [sqlite]}
  also: {model: [java], database: [postgres]}
  steps:
    - &create
      database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - *append-other
    - model.append: {stream: own-RUN:TAG, values: [a, b]}
    - *delete-other
    - model.project: &model {<<: *filter, name: RUN-model, tables: [entries]}
    - model.reset: *model
    - model.project: *model
    - database.values: entries
      expect: {values: [a, b]}
    - store.command: [ETRIM, own-RUN:TAG, KEEP, 1, FORCE]
    - model.reset: *model
      expect: {error: Expired, mentions: own-RUN, cleared: false}
      save: {ACCEPTED: time}
    - model.reset: &accepting {<<: *model, allowExpired: ACCEPTED}
    - model.project: *accepting
    - database.values: entries
      expect: {values: [b]}

- name: with prefixes, onDeletion needs no permission for the tombstones
  stage: restricted
  roles: {model: untyped, database: [sqlite]}
  steps:
    - *create
    - model.append: {stream: own-RUN-a:TAG, values: [a]}
    - model.append: {stream: own-RUN-b:TAG, values: [x]}
    - model.project: &deleting {<<: *model, prefixes: [own-RUN], onDeletion: true}
    - store.command: [ETRIM, own-RUN-b:TAG, ALL, FORCE]
    - model.project: *deleting
    - database.values: entries
      expect: {values: [a]}
