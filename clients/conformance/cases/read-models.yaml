# The handler inserts each event's stream and value into the first table, `onDeletion` deletes the rows of a stream, and
# `reset` deletes all rows. `project` returns once the read model has caught up. Java keeps its own checkpoints, so the
# other languages cannot take over its read models.

- name: a read model continues in another language
  roles: &takeover {first: untyped, second: untyped, database: all}
  also: &java {first: [java], second: [java], database: [postgres]}
  steps:
    - &create
      database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - first.append: {stream: RUN-a, values: [a, b]}
    - first.project: &model {name: RUN-model, tables: [entries], prefixes: [RUN-], names: [Added]}
    - first.append: {stream: RUN-b, values: [c]}
    - second.project: *model
    - first.project: *model
    - database.values: entries
      expect: {values: [a, b, c]}

- name: the definition is a row beside the checkpoint
  roles: {model: untyped, database: all}
  steps:
    - *create
    - database.execute: ["CREATE TABLE archive (stream TEXT, value TEXT)"]
    - model.append: {stream: RUN-a, values: [a]}
    - model.project:
        {name: RUN-model, tables: [entries, archive], prefixes: [RUN-b, RUN-a], names: [Paid, Added], filterVersion: 1}
    - database.json: SELECT token FROM sierradb_read_models WHERE name = '$definition:RUN-model'
      expect:
        json: {tables: [archive, entries], filled: [entries], names: [Added, Paid], prefixes: [RUN-a, RUN-b], version: 1}

- name: a lost checkpoint does not double a read model, and reset creates it again
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: *model
    - database.execute: [DROP TABLE sierradb_read_models]
    - second.project: *model
      expect: {error: Projection, mentions: entries}
    - database.values: entries
      expect: {values: [a]}
    - second.reset: *model
    - first.project: *model
    - database.values: entries
      expect: {values: [a]}

- name: a new read model needs empty tables
  roles: &each {model: untyped, database: all}
  also: &only-java {model: [java], database: [postgres]}
  steps:
    - *create
    - database.execute: ["INSERT INTO entries VALUES ('RUN-a', 'x')"]
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: *model
      expect: {error: Projection, mentions: entries}
    - database.values: entries
      expect: {values: [x]}

- name: rows that are restored before the first event are not doubled
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a, b]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - first.project: *model
      expect: {error: Expired}
    - database.execute: ["INSERT INTO entries VALUES ('RUN-a', 'a'), ('RUN-a', 'b')"]
    - second.project: {<<: *model, allowExpired: true}
      expect: {error: Projection, mentions: entries}

- name: a definition that has survived its token does not account for restored rows
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a, b]}
    - first.project: *model
    - database.execute: [DELETE FROM entries, "DELETE FROM sierradb_read_models WHERE name = 'RUN-model'"]
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - first.project: *model
      expect: {error: Expired}
    - database.execute: ["INSERT INTO entries VALUES ('RUN-a', 'a'), ('RUN-a', 'b')"]
    - second.project: {<<: *model, allowExpired: true}
      expect: {error: Projection, mentions: entries}

- name: an emptied table is noticed, and reset rebuilds it
  roles: *takeover
  also: *java
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: *model
    - database.execute: [DELETE FROM entries]
    - first.append: {stream: RUN-a, values: [b]}
    - second.project: *model
      expect: {error: Projection, mentions: entries}
    - database.values: entries
      expect: {values: []}
    - second.reset: *model
    - first.project: *model
    - database.values: entries
      expect: {values: [a, b]}

- name: a missing table is noticed
  roles: *each
  also: *only-java
  steps:
    - model.project: *model
      expect: {error: Projection, mentions: entries}

- name: a late event type needs a reset
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, events: [{name: Paid, data: {value: a}}, {name: Added, data: {value: b}}]}
    - first.project: &old {<<: *model, filterVersion: 1}
    - second.project: &new {<<: *model, names: [Added, Paid], filterVersion: 2}
      expect: {error: MissedEvents, mentions: Paid.*reset}
    - second.project: {<<: *new, allowExpired: true}
      expect: {error: MissedEvents}
    - first.append: {stream: RUN-a, values: [c]}
    - first.project: *old
    - database.values: entries
      expect: {values: [b, c]}
    - second.reset: *new
    - first.project: *old
      expect: {error: Superseded}
    - first.project: *new
    - database.values: entries
      expect: {values: [a, b, c]}

- name: a late prefix needs a reset
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-b, values: [b]}
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: {<<: *old, prefixes: [RUN-a]}
    - second.project: {<<: *model, prefixes: [RUN-a, RUN-b], filterVersion: 2}
      expect: {error: MissedEvents}

- name: an event type without earlier events needs no reset
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: *old
    - first.append: {stream: RUN-a, events: [{name: Paid, data: {value: b}}]}
    - second.project: *new
    - first.project: *new
    - database.values: entries
      expect: {values: [a, b]}

- name: a prefix without earlier events needs no reset
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: {<<: *old, prefixes: [RUN-a]}
    - first.append: {stream: RUN-b, values: [b]}
    - second.project: *new
    - database.values: entries
      expect: {values: [a, b]}

- name: after one acceptance, a wider filter receives the deleted events after the checkpoint
  roles: *each
  also: *only-java
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [a]}
    - model.project: {<<: *old, prefixes: [RUN-a]}
    - model.append: {stream: RUN-b, values: [b]}
    - store.command: [ETRIM, RUN-b, ALL, FORCE]
    - model.project: &wide {<<: *model, prefixes: [RUN-a, RUN-b], filterVersion: 2}
      expect: {error: Expired, mentions: RUN-b}
      save: {ACCEPTED: time}
    - model.project: {<<: *wide, allowExpired: ACCEPTED}
    - database.values: entries
      expect: {values: [a, b]}

- name: a read model fails at a trim, unless the application allows that
  roles: *each
  also: *only-java
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [a, b]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - model.project: *model
      expect: {error: Expired, mentions: RUN-a}
    - database.values: entries
      expect: {values: []}
    - model.project: {<<: *model, allowExpired: true}
    - database.values: entries
      expect: {values: [b]}

- name: a read model ignores a trim outside its prefixes
  roles: *each
  also: *only-java
  steps:
    - *create
    - model.append: {stream: RUN-other:TAG, values: [x]}
    - model.append: {stream: RUN-a:TAG, values: [a]}
    - store.command: [ETRIM, RUN-other:TAG, ALL, FORCE]
    - model.project: &narrow {<<: *model, prefixes: [RUN-a]}
    - model.reset: *narrow
    - model.project: *narrow
    - database.values: entries
      expect: {values: [a]}

- name: a read model ignores a trim of events that it has applied
  roles: *each
  also: *only-java
  steps:
    - *create
    - model.append: {stream: RUN-a:TAG, values: [a]}
    - model.project: *narrow
    - model.append: {stream: RUN-other:TAG, values: [x]}
    - store.command: [ETRIM, RUN-other:TAG, ALL, FORCE]
    - store.command: [ETRIM, RUN-a:TAG, ALL, FORCE]
    - model.append: {stream: RUN-a:TAG, values: [b]}
    - model.project: *narrow
    - database.values: entries
      expect: {values: [a, b]}

- name: reset keeps a read model whose events are trimmed, unless the application allows that
  roles: *takeover
  also: *java
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a, b]}
    - first.project: *model
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - second.reset: *model
      expect: {error: Expired, cleared: false}
    - first.project: *model
    - database.values: entries
      expect: {values: [a, b]}
    - second.reset: {<<: *model, allowExpired: true}
    - first.project: {<<: *model, allowExpired: true}
    - database.values: entries
      expect: {values: [b]}

- name: reset without options uses the stored definition
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a, b]}
    - first.project: *model
    - second.reset: {name: RUN-model}
      expect: {cleared: true}
    - first.project: *model
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - second.reset: {name: RUN-model}
      expect: {error: Expired, cleared: false}
    - database.values: entries
      expect: {values: [a, b]}

- name: a read model fails at an erased event, unless the application allows that
  roles: *each
  also: *only-java
  steps:
    - *create
    - model.append: {stream: RUN-a, values: [a]}
    - model.append: {stream: RUN-b, values: [b]}
    - model.erase: {stream: RUN-a}
    - model.project: *model
      expect: {error: Expired, mentions: RUN-a}
    - model.project: {<<: *model, allowExpired: true}
    - database.values: entries
      expect: {values: [b]}

- name: a read model ignores an erased event of another name
  roles: *each
  also: *only-java
  steps:
    - *create
    - model.append: {stream: RUN-a, events: [{name: Paid, data: {value: x}}]}
    - model.append: {stream: RUN-b, values: [b]}
    - model.erase: {stream: RUN-a}
    - model.project: *model
    - model.reset: *model
    - model.project: *model
    - database.values: entries
      expect: {values: [b]}

- name: reset keeps a read model whose events are erased
  roles: *takeover
  also: *java
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: *model
    - first.erase: {stream: RUN-a}
    - second.project: *model
    - second.reset: *model
      expect: {error: Expired, cleared: false}
    - database.values: entries
      expect: {values: [a]}

- name: with onDeletion, a read model and its rebuild agree after an erasure
  roles: *takeover
  also: *java
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.append: {stream: RUN-b, values: [b]}
    - first.project: &deleting {<<: *model, onDeletion: true}
    - first.erase: {stream: RUN-a}
    - second.project: *deleting
    - database.values: entries
      expect: {values: [b]}
    - second.reset: *deleting
    - first.project: *deleting
    - database.values: entries
      expect: {values: [b]}

- name: onDeletion continues a read model that an erased event has stopped, and reset remembers that handler
  roles: *takeover
  steps:
    - *create
    - first.append: {stream: RUN-a, values: [a]}
    - first.project: *model
    - first.append: {stream: RUN-b, values: [b]}
    - first.erase: {stream: RUN-b}
    - first.project: *model
      expect: {error: Expired, mentions: "event Added, version 0 of stream .RUN-b.*erased.*on_?deletion"}
    - first.project: {<<: *deleting, filterVersion: 1}
    - second.reset: {name: RUN-model}
      expect: {cleared: true}
    - second.project: {<<: *deleting, filterVersion: 1}
    - database.values: entries
      expect: {values: [a]}
