# A fold starts with an empty list, and adds each event's value. `applied` counts the calls of `evolve`.

- name: each fold starts from a fresh state
  roles: {writer: all, reader: all}
  steps:
    - writer.append: {stream: RUN-a, values: [a, b]}
    - writer.append: {stream: RUN-b, values: [c]}
    - reader.fold: {stream: RUN-a}
      expect: {state: [a, b]}
    - reader.fold: {stream: RUN-b}
      expect: {state: [c]}
    - reader.fold: {stream: RUN-missing}
      expect: {state: []}

- name: a fold has the same result with and without a snapshot
  roles: {writer: all, reader: untyped}
  steps:
    - writer.append: {stream: RUN-a, values: [größe, {list: [1, null]}, true]}
    - reader.fold: &fold {stream: RUN-a, snapshots: {name: list, every: 2, version: 1}}
      expect: {state: [größe, {list: [1, null]}, true], applied: 3}
    - writer.append: {stream: RUN-a, values: [d]}
    - reader.fold: *fold
      expect: {state: &state [größe, {list: [1, null]}, true, d], applied: 1}
    - reader.fold: {stream: RUN-a}
      expect: {state: *state, applied: 4}

- name: a snapshot is an event in the snapshot stream, under the stream's partition key
  roles: {reader: untyped}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b]}
    - store.scan: {stream: RUN-a}
      save: {ID: events.1.id}
    - reader.fold: {stream: RUN-a, snapshots: {name: list, every: 2, version: 3}}
    - store.scan: {stream: RUN-a~}
      expect:
        events:
          - name: Snapshot
            data: [a, b]
            metadata:
              fold: READER/list
              fold_version: 3
              fold_initial: 4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945
              allow_erased: false
              last_version: 1
              last_event_id: ID

- name: languages share no snapshots
  roles: {first: untyped, second: untyped}
  distinct: true
  steps:
    - first.append: {stream: RUN-a, values: [a, b]}
    - first.fold: *fold
    - second.fold: *fold
      expect: {state: [a, b], applied: 2}
    - first.fold: *fold
      expect: {state: [a, b], applied: 0}
    - second.fold: *fold
      expect: {state: [a, b], applied: 0}

- name: the name, the version and the initial state identify a fold
  roles: {reader: untyped}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b]}
    - reader.fold: *fold
    - reader.fold: {stream: RUN-a, snapshots: {name: other, every: 2, version: 1}}
      expect: {applied: 2}
    - reader.fold: {stream: RUN-a, snapshots: {name: list, every: 2, version: 2}}
      expect: {applied: 2}
    - reader.fold: {<<: *fold, initial: [x]}
      expect: {state: [x, a, b], applied: 2}
    - reader.fold: *fold
      expect: {state: [a, b], applied: 0}

- name: a snapshot needs a name
  roles: {reader: untyped}
  steps:
    - reader.fold: {stream: RUN-a, snapshots: {every: 2, version: 1}}
      expect: {error: ANY, mentions: name}

- name: an erasure includes the snapshots
  roles: {reader: untyped, eraser: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b]}
    - reader.fold: *fold
    - eraser.erase: {stream: RUN-a}
    - store.scan: {stream: RUN-a~}
      expect: {events: [{name: $erased, hex: ""}]}
    - reader.fold: {<<: *fold, allowErased: true}
      expect: {state: [$erased, $erased]}

- name: folds and Java's handlers keep their own snapshots in one stream
  roles: {reader: untyped, handler: [java]}
  steps:
    - handler.handle: {stream: RUN-a, values: [a, b]}
    - store.scan: {stream: RUN-a~}
      await: {events: [{version: 0}]}
    - reader.fold: *fold
      expect: {state: [a, b], applied: 2}
    - handler.handle: {stream: RUN-a, values: [c]}
      expect: {state: [a, b, c]}
    - handler.trimToSnapshots: {stream: RUN-a}
      expect: {error: ANY, mentions: READER/list}
    - reader.fold: *fold
      expect: {state: [a, b, c], applied: 1}
