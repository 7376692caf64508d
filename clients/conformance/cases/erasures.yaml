# A decision never runs on a part of its history.

- name: a read returns erased events without their contents
  roles: {eraser: all, reader: all}
  steps:
    - reader.append: {stream: RUN-a, events: [{name: Added, data: {value: a}, metadata: {user: ada}}]}
    - eraser.erase: {stream: RUN-a}
      expect: {count: 1}
    - reader.read: {stream: RUN-a, bytes: true}
      expect: {events: [{name: $erased, version: 0, hex: ""}]}

- name: a fold fails at an erased event, unless the application allows that
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a, x, b]}
    - store.command: [EERASE, RUN-a, 1, 1]
    - reader.fold: {stream: RUN-a}
      expect: {error: ErasedEvent, mentions: '(?=.*RUN-a)(?=.*version 1\b).*allow_?erased'}
    - reader.fold: {stream: RUN-a, allowTrimmed: true}
      expect: {error: ErasedEvent}
    - reader.fold: {stream: RUN-a, allowErased: true}

- name: a fold that allows erased events still fails at a trim
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [x, a]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - reader.fold: {stream: RUN-a, allowErased: true}
      expect: {error: Trimmed}

- name: a snapshot does not hide an erased event
  roles: {reader: untyped}
  steps:
    - reader.append: {stream: RUN-a, values: [x, a, b]}
    - store.command: [EERASE, RUN-a, 0, 0]
    - reader.fold: &fold {stream: RUN-a, snapshots: {name: list, every: 2, version: 1}, allowErased: true}
      expect: {state: [$erased, a, b]}
    - reader.append: {stream: RUN-a, values: [c, d]}
    - reader.fold: *fold
      expect: {state: [$erased, a, b, c, d]}
    - reader.fold: {<<: *fold, allowErased: false}
      expect: {error: ErasedEvent}

- name: a decision fails at an erased event and stores nothing, unless its read allows that
  roles: {writer: all}
  steps:
    - writer.append: {stream: RUN-a:TAG, values: [x, a]}
    - store.command: [EERASE, RUN-a:TAG, 0, 0]
    - writer.execute: &decision
        {key: request:TAG:1, fingerprint: a, read: [RUN-a:TAG], append: [{stream: RUN-b:TAG, values: [b]}]}
      expect: {error: ErasedEvent, mentions: "allow_?erased", attempts: 1}
    - store.scan: {stream: RUN-b:TAG}
      expect: {values: []}
    - writer.execute: {<<: *decision, allowErased: true}
      expect: {versions: {RUN-b:TAG: 0}, repeated: false}

- name: a command handler fails at an erased event
  roles: {handler: [java]}
  steps:
    - handler.append: {stream: RUN-a, values: [x, a]}
    - store.command: [EERASE, RUN-a, 0, 0]
    - handler.handle: {stream: RUN-a, values: [b]}
      expect: {error: ErasedEvent, mentions: allowErased}

- name: a read model accepts one erasure, but not the next
  roles: {model: untyped, database: [sqlite]}
  also: {model: [java], database: [postgres]}
  steps:
    - database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - model.append: {stream: RUN-x, values: [x]}
    - model.append: {stream: RUN-a, values: [a]}
    - model.erase: {stream: RUN-x}
    - model.project: &model {name: RUN-model, tables: [entries], prefixes: [RUN-], names: [Added]}
      expect: {error: Expired, mentions: "RUN-x.*allow_?expired"}
      save: {ACCEPTED: time}
    - model.project: &accepting {<<: *model, allowExpired: ACCEPTED}
    - model.append: {stream: RUN-y, values: [y]}
    - model.erase: {stream: RUN-y}
    - model.project: *accepting
      expect: {error: Expired, mentions: RUN-y}
      save: {LATER: time}
    - model.project: {<<: *model, allowExpired: LATER}
    - database.values: entries
      expect: {values: [a]}

- name: an erased receipt does not stop a read model, whatever its stream is
  roles: {model: untyped, database: [sqlite]}
  also: {model: [java], database: [postgres]}
  steps:
    - database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - model.execute: {key: RUN-key:TAG, fingerprint: a, append: [{stream: other-RUN:TAG, values: [x]}]}
    - model.erase: {stream: other-RUN:TAG}
    - store.scan: {stream: RUN-key:TAG}
      expect: {events: [{name: $erased}]}
    - model.project: *model
