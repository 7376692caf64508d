package io.sierra.spring;

import io.sierra.client.Metadata;

/** Notes in events which request has caused them. Loadable without Micrometer Tracing. */
interface Traces {
    Metadata addTo(Metadata metadata);
}
