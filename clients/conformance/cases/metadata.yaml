- name: event version 1 is not written
  roles: {writer: all, reader: all}
  steps:
    - writer.append: {stream: RUN-a, events: [{name: Added, data: {value: a}, eventVersion: 1}]}
    - store.scan: {stream: RUN-a}
      expect: {events: [{metadata: {}}]}
    - reader.read: {stream: RUN-a}
      expect: {events: [{eventVersion: 1}]}

- name: a higher event version is a string among the other metadata
  roles: {writer: all, reader: all}
  steps:
    - writer.append:
        stream: RUN-a
        events:
          - {name: Priced, data: {value: a}, eventVersion: 2}
          - {name: Priced, data: {value: b}, eventVersion: 2, metadata: {user: ada}}
    - store.scan: {stream: RUN-a}
      expect: {events: [{metadata: {event_version: "2"}}, {metadata: {event_version: "2", user: ada}}]}
    - reader.read: {stream: RUN-a}
      expect: {values: [a, b], events: [{eventVersion: 2}, {eventVersion: 2}]}

- name: Java upcasts only the events of an earlier version
  roles: {writer: untyped, reader: [java]}
  steps:
    - writer.append:
        stream: RUN-a
        events: [{name: Priced, data: {value: a}}, {name: Priced, data: {value: b}, eventVersion: 2}]
    - reader.read: {stream: RUN-a}
      expect: {values: [upcast, b]}

- name: metadata that is not a JSON object means event version 1
  roles: {reader: all}
  steps:
    - store.command: [EAPPEND, RUN-a, Added, PAYLOAD, '{"value":"a"}', METADATA, event_version]
    - store.command: [EAPPEND, RUN-a, Added, PAYLOAD, '{"value":"b"}', METADATA, '["event_version"]']
    - reader.read: {stream: RUN-a}
      expect: {values: [a, b], events: [{eventVersion: 1}, {eventVersion: 1}]}

- name: a decision writes event versions
  roles: {writer: all, reader: all}
  steps:
    - writer.execute:
        append: [{stream: RUN-a:TAG, events: [{name: Priced, data: {value: a}, eventVersion: 2}]}]
    - reader.read: {stream: RUN-a:TAG}
      expect: {values: [a], events: [{eventVersion: 2}]}
