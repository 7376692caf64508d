# A worker stops when it has handled the values in `until`. Streams with TAG share a partition, and thus an order.

- name: a group continues in another language
  roles: {first: all, second: all}
  steps:
    - first.append: {stream: RUN-a:TAG, values: [a, b]}
    - first.work: &work {group: RUN-group, prefixes: [RUN-], names: [Added], until: [b]}
      expect: {values: [a, b]}
    - first.append: {stream: RUN-b:TAG, values: [c]}
    - first.append: {stream: RUN-b:TAG, events: [{name: Paid, data: {value: x}}]}
    - first.append: {stream: RUN-a:TAG, values: [d]}
    - second.work: {<<: *work, until: [d]}
      expect: {values: [c, d]}

- name: a higher filter version keeps the group's position
  roles: {first: all, second: all}
  steps:
    - first.append: {stream: RUN-a:TAG, values: [a, b]}
    - first.work: {<<: *work, filterVersion: 1}
    - first.append: {stream: RUN-a:TAG, events: [{name: Paid, data: {value: c}}]}
    - second.work: {<<: *work, names: [Paid, Added], filterVersion: 2, until: [c]}
      expect: {values: [c]}

- name: the order of names and prefixes is no part of the filter
  roles: {first: all, second: all}
  steps:
    - first.append: {stream: RUN-a:TAG, values: [a]}
    - first.work: {group: RUN-group, prefixes: [RUN-a, RUN-b], names: [Added, Paid], until: [a]}
    - first.append: {stream: RUN-b:TAG, values: [b]}
    - second.work: {group: RUN-group, prefixes: [RUN-b, RUN-a], names: [Paid, Added], until: [b]}
      expect: {values: [b]}

- name: a worker ignores a trim outside its prefixes
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-other:TAG, values: [x]}
    - worker.append: {stream: RUN-a:TAG, values: [a, b]}
    - store.command: [ETRIM, RUN-other:TAG, ALL, FORCE]
    - worker.work: {<<: *work, prefixes: [RUN-a]}
      expect: {values: [a, b]}

- name: a worker ignores a trim of events that its group has handled
  roles: {worker: all}
  steps:
    - worker.append: {stream: RUN-a:TAG, values: [a, b]}
    - worker.work: *work
    - worker.append: {stream: RUN-a:TAG, values: [c]}
    - store.command: [ETRIM, RUN-a:TAG, KEEP, 1, FORCE]
    - worker.work: {<<: *work, until: [c]}
      expect: {values: [c]}

- name: an erasure does not stop a worker
  roles: {eraser: all, worker: all}
  steps:
    - eraser.append: {stream: RUN-erased:TAG, values: [x]}
    - eraser.append: {stream: RUN-a:TAG, values: [a, b]}
    - eraser.erase: {stream: RUN-erased:TAG}
    - worker.work: *work
      expect: {values: [a, b]}

- name: a worker skips the snapshots of folds
  roles: {reader: untyped, worker: all}
  steps:
    - reader.append: {stream: RUN-a:TAG, values: [a]}
    - reader.fold: {stream: RUN-a:TAG, snapshots: {name: list, every: 1, version: 1}}
    - reader.append: {stream: RUN-a:TAG, values: [b]}
    - worker.work: &unnamed {group: RUN-group, prefixes: [RUN-], until: [b]}
      expect: {events: [{name: Added}, {name: Added}]}

- name: a worker skips the snapshots of Java's handlers
  roles: {handler: [java], worker: all}
  steps:
    - handler.handle: {stream: RUN-a:TAG, values: [x, y]}
    - store.scan: {stream: RUN-a:TAG~}
      await: {events: [{version: 0}]}
    - handler.append: {stream: RUN-a:TAG, values: [b]}
    - worker.work: *unnamed
      expect: {events: [{name: Added}, {name: Added}, {name: Added}]}

- name: a worker skips erased snapshots, but not the other erased events of their stream
  roles: {worker: untyped}
  steps:
    - worker.append: {stream: RUN-a:TAG, values: [a]}
    - worker.append: {stream: RUN-a:TAG~, events: [{name: Snapshot}, {name: Added}]}
    - worker.erase: {stream: RUN-a:TAG}
    - worker.append: {stream: RUN-b:TAG, values: [b]}
    - worker.work: *unnamed
      expect: {events: [{name: $erased, version: 0}, {name: $erased, version: 1}, {name: Added}]}

- name: a worker without names receives erased events, and events that only resemble snapshots
  roles: {worker: untyped}
  steps:
    - worker.append: {stream: RUN-erased:TAG, values: [x]}
    - worker.append: {stream: RUN-a:TAG, events: [{name: Snapshot}]}
    - worker.append: {stream: RUN-a:TAG~, values: [b]}
    - worker.erase: {stream: RUN-erased:TAG}
    - worker.work: *unnamed
      expect: {values: [$erased, Snapshot, b]}
