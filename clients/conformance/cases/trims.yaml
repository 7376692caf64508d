- name: a read fails at trimmed events, unless the application allows them
  roles: {writer: all, reader: all}
  steps:
    - writer.append: {stream: RUN-a, values: [a, b, c]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - reader.read: {stream: RUN-a}
      expect: {error: Trimmed, mentions: "allow_?trimmed|ReadRemaining"}
    - reader.read: {stream: RUN-a, allowTrimmed: true}
      expect: {values: [c]}

- name: a read fails only for the requested range
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b, c, d]}
    - store.command: [ETRIM, RUN-a, KEEP, 2, FORCE]
    - reader.read: {stream: RUN-a, after: 1}
      expect: {values: [c, d]}
    - reader.read: {stream: RUN-a, after: 0}
      expect: {error: Trimmed}
    - reader.read: {stream: RUN-a, after: 9}
      expect: {values: []}
    - reader.read: {stream: RUN-a, last: 2}
      expect: {values: [c, d]}
    - reader.read: {stream: RUN-a, last: 3}
      expect: {error: Trimmed}

- name: a read fails if all events are trimmed
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a]}
    - store.command: [ETRIM, RUN-a, KEEP, 0, FORCE]
    - reader.read: {stream: RUN-a}
      expect: {error: Trimmed}
    - reader.read: {stream: RUN-a, allowTrimmed: true}
      expect: {values: []}

- name: a deleted stream starts again without a gap
  roles: {writer: all, reader: all}
  steps:
    - writer.append: {stream: RUN-a, values: [a, b]}
    - store.command: [ETRIM, RUN-a, ALL, FORCE]
    - reader.read: {stream: RUN-a}
      expect: {values: []}
    - writer.append: {stream: RUN-a, values: [c], expected: -1}
    - reader.read: {stream: RUN-a}
      expect: {values: [c]}
    - reader.fold: {stream: RUN-a}
      expect: {state: [c]}

- name: a read fails after a version inside the deleted events
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b, c]}
    - store.command: [ETRIM, RUN-a, ALL, FORCE]
    - reader.read: {stream: RUN-a, after: 1}
      expect: {error: Trimmed}
    - reader.read: {stream: RUN-a, after: 2}
      expect: {values: []}

- name: a fold fails at trimmed events, unless the application allows them
  roles: {writer: all, reader: all}
  steps:
    - writer.append: {stream: RUN-a, values: [a, b, c]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - reader.fold: {stream: RUN-a}
      expect: {error: Trimmed}
    - reader.fold: {stream: RUN-a, allowTrimmed: true}
      expect: {state: [c]}

- name: a snapshot does not hide a trim
  roles: {reader: untyped}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b, c]}
    - reader.fold: &fold {stream: RUN-a, snapshots: {name: list, every: 2, version: 1}}
    - store.command: [ETRIM, RUN-a, KEEP, 2, FORCE]
    - reader.fold: *fold
      expect: {error: Trimmed}
    - reader.fold: {<<: *fold, allowTrimmed: true}
      expect: {state: [b, c]}

- name: a decision fails at trimmed events, and stores nothing
  roles: {writer: all}
  steps:
    - writer.append: {stream: RUN-a:TAG, values: [a, b]}
    - store.command: [ETRIM, RUN-a:TAG, KEEP, 1, FORCE]
    - writer.execute: {read: [RUN-a:TAG], append: [{stream: RUN-b:TAG, values: [c]}]}
      expect: {error: Trimmed}
    - store.scan: {stream: RUN-b:TAG}
      expect: {values: []}
