- name: JSON values
  roles: {writer: all, reader: all}
  steps:
    - writer.append:
        stream: RUN-a
        values: &values [text, "", true, false, null, 0, -1.5, [], {}, {list: [1, {nested: null}]}]
    - reader.read: {stream: RUN-a}
      expect: {values: *values}

- name: large integers
  roles: {writer: all, reader: all}
  steps:
    - writer.append:
        stream: RUN-a
        values: &integers [9007199254740993, 9223372036854775807, -9223372036854775808, {id: 9007199254740993}]
    - store.scan: {stream: RUN-a}
      expect: {values: *integers}
    - reader.read: {stream: RUN-a}
      expect: {values: *integers}

- name: Unicode in stream ids, payloads and metadata
  roles: {writer: all, reader: all}
  steps:
    - writer.append:
        stream: RUN-größe-客户
        events:
          - &unicode
            name: Added
            data: {value: {客户: "größe \U0001F600 \" \\ \n \0 \u2028 <&>"}}
            metadata: {größe: "客户 \U0001F600 \" \\ \n"}
    - reader.read: {stream: RUN-größe-客户}
      expect: {events: [{<<: *unicode, stream: RUN-größe-客户, version: 0}]}

- name: bytes are stored unchanged
  roles: {writer: all, reader: all}
  steps:
    - writer.append:
        stream: RUN-a
        events: &bytes [{name: Größe, hex: 00ff0d0a80}, {name: Added, hex: "7b207d"}, {name: Added, hex: ""}]
    - store.scan: {stream: RUN-a}
      expect: {events: *bytes}
    - reader.read: {stream: RUN-a, bytes: true}
      expect: {events: *bytes}

- name: an event without data has an empty payload
  roles: {writer: untyped, reader: untyped}
  steps:
    - writer.append: {stream: RUN-a, events: [{name: Closed}]}
    - store.scan: {stream: RUN-a}
      expect: {events: [{hex: "", metadata: {}}]}
    - reader.read: {stream: RUN-a}
      expect: {events: [{name: Closed, data: null}]}

- name: Java decodes an empty payload as an empty object
  roles: {writer: untyped, reader: [java]}
  steps:
    - writer.append: {stream: RUN-a, events: [{name: Closed}]}
    - reader.read: {stream: RUN-a}
      expect: {events: [{name: Closed, data: {}}]}

- name: versions continue across languages
  roles: {first: all, second: all}
  steps:
    - first.append: {stream: RUN-a, values: [a, b], expected: -1}
      expect: {version: 1}
    - second.append: {stream: RUN-a, values: [x], expected: 0}
      expect: {error: WrongVersion}
    - second.append: {stream: RUN-a, values: [c], expected: 1}
      expect: {version: 2}
    - first.read: {stream: RUN-a}
      expect: {values: [a, b, c]}
