# Streams with TAG share a partition, and the other streams are spread over the partitions.

- name: the feed is in time order
  roles: {writer: all, reader: all}
  steps:
    - writer.append: {stream: RUN-1, values: [a]}
    - writer.append: {stream: RUN-2, values: [b]}
    - writer.append: {stream: RUN-3, values: [c, d]}
    - writer.append: {stream: RUN-4, values: [e]}
    - writer.append: {stream: RUN-2, values: [f]}
    - writer.append: {stream: RUN-5, values: [g]}
    - writer.append: {stream: RUN-1, values: [h]}
    - writer.append: {stream: RUN-3, values: [i]}
    - reader.follow: {prefixes: [RUN-]}
      expect: {values: [a, b, c, d, e, f, g, h, i]}

- name: a token continues in another language
  roles: {first: untyped, second: untyped}
  steps:
    - first.append: {stream: RUN-a, values: [a]}
    - first.follow: {prefixes: [RUN-]}
      save: {TOKEN: token}
    - first.append: {stream: RUN-b, values: [b]}
    - second.follow: {prefixes: [RUN-], token: TOKEN}
      expect: {values: [b]}

- name: follow ignores a trim of events that it has passed
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-a, values: [a, b]}
    - reader.follow: {prefixes: [RUN-]}
      save: {TOKEN: token}
    - reader.append: {stream: RUN-a, values: [c]}
    - store.command: [ETRIM, RUN-a, KEEP, 1, FORCE]
    - reader.follow: {prefixes: [RUN-], token: TOKEN}
      expect: {values: [c]}

- name: follow ignores a trim outside its prefixes
  roles: {reader: all}
  steps:
    - reader.append: {stream: RUN-other:TAG, values: [x]}
    - reader.append: {stream: RUN-a:TAG, values: [a]}
    - store.command: [ETRIM, RUN-other:TAG, ALL, FORCE]
    - reader.follow: {prefixes: [RUN-a]}
      expect: {values: [a]}

- name: an erasure does not stop follow
  roles: {eraser: all, reader: all}
  steps:
    - eraser.append: {stream: RUN-a, values: [a]}
    - eraser.append: {stream: RUN-b, values: [b]}
    - eraser.erase: {stream: RUN-a}
    - reader.follow: {prefixes: [RUN-], names: [Added]}
      expect: {values: [b]}
