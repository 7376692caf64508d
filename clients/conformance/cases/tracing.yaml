- name: an append stores its trace context
  roles: {writer: untyped, reader: all}
  steps:
    - writer.append:
        stream: RUN-a
        events: [{name: Priced, data: {value: a}, eventVersion: 2, metadata: {user: ada}}]
        trace: &trace
          traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
          tracestate: vendor=abc,other=1
    - reader.read: {stream: RUN-a}
      expect:
        events:
          - metadata: {<<: *trace, correlation_id: 4bf92f3577b34da6a3ce929d0e0e4736, event_version: "2", user: ada}

- name: an empty tracestate is omitted
  roles: {writer: untyped}
  steps:
    - writer.append:
        stream: RUN-a
        values: [a]
        trace: &parent {traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01}
    - store.scan: {stream: RUN-a}
      expect: {events: [{metadata: {<<: *parent, correlation_id: 4bf92f3577b34da6a3ce929d0e0e4736}}]}

- name: an event's own traceparent gets no tracestate of another trace
  roles: {writer: untyped}
  steps:
    - writer.append: {stream: RUN-a, events: [{name: Added, metadata: {traceparent: own}}], trace: *trace}
    - store.scan: {stream: RUN-a}
      expect: {events: [{metadata: {traceparent: own, correlation_id: 4bf92f3577b34da6a3ce929d0e0e4736}}]}

- name: a worker starts one span for each event, with a link to the append
  roles: {writer: all, worker: untyped}
  steps:
    - writer.append: {stream: RUN-a, events: [{name: Added, data: {value: a}, metadata: *trace}]}
    - store.scan: {stream: RUN-a}
      save: {ID: events.0.id}
    - worker.work: {group: RUN-group, prefixes: [RUN-], names: [Added], until: [a], traced: true}
    - worker.spans: {name: process RUN-group}
      expect:
        spans:
          - links: [*trace]
            attributes:
              messaging.system: sierradb
              messaging.operation.name: process
              messaging.operation.type: process
              messaging.consumer.group.name: RUN-group
              messaging.message.id: ID

- name: a read model starts one span for each page
  roles: {writer: all, model: untyped, database: [sqlite]}
  steps:
    - database.execute: ["CREATE TABLE entries (stream TEXT, value TEXT)"]
    - writer.append:
        stream: RUN-a
        events: [{name: Added, data: {value: a}, metadata: *trace}, {name: Added, data: {value: b}}]
    - model.project: {name: RUN-model, tables: [entries], prefixes: [RUN-], names: [Added], traced: true}
    - model.spans: {name: process RUN-model}
      expect:
        spans:
          - links: [*trace]
            attributes:
              messaging.system: sierradb
              messaging.operation.name: process
              messaging.operation.type: process
              messaging.consumer.group.name: RUN-model
              messaging.batch.message_count: 2
