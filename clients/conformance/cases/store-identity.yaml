# The store `restored` is a successor of `original`, and `foreign` is unrelated to both.
# After a switch, a read comes first, because an append on a cut connection has an unknown outcome.

- name: a foreign store among the listed addresses gets nothing
  stage: several-stores
  roles: {app: all}
  steps:
    - network.listen: [foreign, original, original]
      save: {FIRST: addresses.0, SECOND: addresses.1, THIRD: addresses.2, OWN: ids.original, OTHER: ids.foreign}
    - app.connect: {client: RUN, addresses: [FIRST, SECOND, THIRD], timeoutMillis: 5000}
    - app.append: {client: RUN, stream: RUN-a, values: [a]}
    - network.switch: {SECOND: null}
    - app.append: {client: RUN, stream: RUN-a, values: [b]}
    - network.switch: {THIRD: null}
    - app.read: {client: RUN, stream: RUN-a}
      expect: {error: ANY, mentions: "FIRST leads to store OTHER, but this client uses store OWN"}
    - network.switch: {SECOND: original}
    - app.read: {client: RUN, stream: RUN-a}
      await: {values: [a, b]}
    - network.locate: RUN-a
      expect: {stores: [original]}

- name: a tie fails at the start
  stage: several-stores
  roles: {app: all}
  steps:
    - network.listen: [original, foreign]
      save: {FIRST: addresses.0, SECOND: addresses.1, OWN: ids.original, OTHER: ids.foreign}
    - app.connect: {client: RUN, addresses: [FIRST, SECOND], timeoutMillis: 5000}
      expect:
        error: ANY
        mentions: "lead to different stores: (OWN at FIRST, OTHER at SECOND|OTHER at SECOND, OWN at FIRST)"

- name: a replaced server gets nothing, and the client returns to its store
  stage: several-stores
  roles: {app: all}
  steps:
    - network.listen: [original]
      save: {FIRST: addresses.0, OWN: ids.original, OTHER: ids.foreign}
    - app.connect: {client: RUN, addresses: [FIRST], timeoutMillis: 5000}
    - app.append: {client: RUN, stream: RUN-a, values: [a]}
    - network.switch: {FIRST: foreign}
    - app.read: {client: RUN, stream: RUN-a}
      expect: &names-both
        error: ANY
        mentions: "FIRST leads to store OTHER, but this client uses store OWN. If the store was replaced on purpose, restart"
    - app.append: {client: RUN, stream: RUN-a, values: [rejected]}
      expect: *names-both
    - network.switch: {FIRST: original}
    - app.read: {client: RUN, stream: RUN-a}
      await: {values: [a]}
    - app.append: {client: RUN, stream: RUN-a, values: [b]}
      expect: {version: 1}
    - network.locate: RUN-a
      expect: {stores: [original]}

- name: a client follows a restored store, and never moves back
  stage: several-stores
  roles: {app: all}
  steps:
    - network.listen: [original]
      save: {FIRST: addresses.0, OLD: ids.original, NEW: ids.restored}
    - app.connect: {client: RUN, addresses: [FIRST], timeoutMillis: 5000}
    - app.append: {client: RUN, stream: RUN-a, values: [discarded]}
    - network.switch: {FIRST: restored}
    - app.read: {client: RUN, stream: RUN-a}
      await: {values: []}
    - app.append: {client: RUN, stream: RUN-b, values: [b]}
    - network.locate: RUN-b
      expect: {stores: [restored]}
    - network.switch: {FIRST: original}
    - app.read: {client: RUN, stream: RUN-a}
      expect: {error: ANY, mentions: "FIRST leads to store OLD, but this client uses store NEW"}

- name: a restored store at one address is followed only once the original is gone
  stage: several-stores
  roles: {app: all}
  steps:
    - network.listen: [original, original]
      save: {FIRST: addresses.0, SECOND: addresses.1}
    - app.connect: {client: RUN, addresses: [FIRST, SECOND], timeoutMillis: 5000}
    - network.switch: {FIRST: restored}
    - app.append: {client: RUN, stream: RUN-a, values: [discarded]}
    - network.locate: RUN-a
      expect: {stores: [original]}
    - network.switch: {SECOND: null}
    - app.read: {client: RUN, stream: RUN-a}
      await: {values: []}
    - app.append: {client: RUN, stream: RUN-b, values: [b]}
    - network.locate: RUN-b
      expect: {stores: [restored]}
