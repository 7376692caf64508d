- name: a repeated request gets the first outcome
  roles: {first: all, second: all}
  steps:
    - first.append: {stream: RUN-a:TAG, values: [a]}
    - first.execute: &request
        key: request:TAG:1
        fingerprint: withdraw 30 €
        read: [RUN-a:TAG]
        append: [{stream: RUN-a:TAG, values: [b, c]}, {stream: RUN-b:TAG, values: [d]}]
        result: &result {text: größe, id: 9007199254740993, list: [null]}
      expect: {result: *result, versions: &versions {RUN-a:TAG: 2, RUN-b:TAG: 0}, repeated: false}
    - second.execute: {<<: *request, result: other}
      expect: {result: *result, versions: *versions, repeated: true, attempts: 0}
    - store.scan: {stream: RUN-a:TAG}
      expect: {values: [a, b, c]}
    - store.scan: {stream: request:TAG:1}
      expect:
        events:
          - name: RequestCompleted
            data:
              fingerprint: 87e792644dd213bc2061a76af6353cd04aca85bb9e242e4e32d1076ad55d474d
              result: *result
              versions: *versions

- name: a request without events or a result has a receipt
  roles: {first: all, second: all}
  steps:
    - first.execute: {key: request:TAG:1, fingerprint: ""}
      expect: {result: null, versions: {}, repeated: false}
    - second.execute: {key: request:TAG:1, fingerprint: "", result: other}
      expect: {result: null, versions: {}, repeated: true}

- name: a reused key fails
  roles: {first: all, second: all}
  steps:
    - first.execute: {key: request:TAG:1, fingerprint: deposit, append: [{stream: RUN-a:TAG, values: [a]}]}
    - second.execute: {key: request:TAG:1, fingerprint: withdraw, append: [{stream: RUN-a:TAG, values: [b]}]}
      expect: {error: KeyReused}
    - store.scan: {stream: RUN-a:TAG}
      expect: {values: [a]}

- name: a key needs a fingerprint
  roles: {writer: untyped}
  steps:
    - writer.execute: {key: request:TAG:1, append: [{stream: RUN-a:TAG, values: [a]}]}
      expect: {error: ANY, mentions: fingerprint}
    - store.scan: {stream: RUN-a:TAG}
      expect: {values: []}

- name: the null fingerprint of 0.10.0 matches any request
  roles: {writer: all}
  steps:
    - store.command:
        [EAPPEND, request:TAG:1, RequestCompleted, PAYLOAD, '{"fingerprint":null,"result":7,"versions":{"RUN-a:TAG":4}}']
    - writer.execute: {key: request:TAG:1, fingerprint: a, append: [{stream: RUN-a:TAG, values: [a]}]}
      expect: {result: 7, versions: {RUN-a:TAG: 4}, repeated: true, attempts: 0}

- name: a request with an erased receipt is not repeated
  roles: {first: all, second: all}
  steps:
    - first.execute: &erased {key: request:TAG:1, fingerprint: a, append: [{stream: RUN-a:TAG, values: [a]}]}
    - first.erase: {stream: request:TAG:1}
    - second.execute: *erased
      expect: {error: ANY, mentions: erased}
    - store.scan: {stream: RUN-a:TAG}
      expect: {values: [a]}

- name: an erasure includes the receipts of its events, and no others
  roles: {writer: all}
  steps:
    - writer.execute: &personal
        {key: request:TAG:1, fingerprint: a, append: [{stream: RUN-a:TAG, values: [a]}], result: ada@example.com}
    - writer.execute: &unrelated
        {key: request:TAG:2, fingerprint: b, read: [RUN-a:TAG], append: [{stream: RUN-b:TAG, values: [b]}], result: 7}
    - writer.erase: {stream: RUN-a:TAG}
      expect: {count: 1}
    - store.scan: {stream: request:TAG:1}
      expect: {events: [{name: $erased, hex: ""}]}
    - writer.execute: *personal
      expect: {error: ANY, mentions: erased, attempts: 0}
    - writer.execute: *unrelated
      expect: {result: 7, repeated: true}

- name: a request with a deleted or trimmed receipt runs again
  roles: {first: all, second: all}
  steps:
    - first.execute: &deleted {key: request:TAG:1, fingerprint: a, append: [{stream: RUN-a:TAG, values: [a]}]}
    - store.command: [ETRIM, request:TAG:1, ALL, FORCE]
    - second.execute: *deleted
      expect: {versions: {RUN-a:TAG: 1}, repeated: false}
    - store.command: [ETRIM, request:TAG:1, KEEP, 0, FORCE]
    - first.execute: *deleted
      expect: {versions: {RUN-a:TAG: 2}, repeated: false}

- name: a key cannot name a stream with other events
  roles: {writer: all}
  steps:
    - writer.append: {stream: RUN-a:TAG, values: [a]}
    - writer.execute: {key: RUN-a:TAG, fingerprint: a}
      expect: {error: ANY, mentions: other events}
