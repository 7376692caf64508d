package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AccessSettingsTest {
    @TempDir Path root;
    private TestHost host;

    @BeforeEach
    void newHost() throws Exception {
        host = new TestHost(root);
        host.flags.put("dir", "data");
    }

    private void makeStore() throws Exception {
        EventStore.open(host.working.resolve("data"), StoreOptions.defaults()).close();
    }

    @Test
    void protectedMode_forANewStore_isEnabled() throws Exception {
        assertThat(host.settings().access().isProtected()).isTrue();
        makeStore();
        assertThat(host.settings().access().isProtected()).isTrue();
        host.environment.put("SIERRA_ACCESS_PROTECTED_MODE", "false");
        assertThat(host.settings().access().isProtected()).isFalse();
    }

    /** Versions without passwords gave stores random ids. */
    @Test
    void protectedMode_forAStoreOfAnOlderVersion_isEnabled() throws Exception {
        makeStore();
        Path meta = host.working.resolve("data/meta.json");
        String old = "\"store_id\" : \"8c0e4df2-4f0c-4ba4-a0a5-8a7d3dc2f6a4\"";
        String withoutChecksum = Files.readString(meta).strip();
        Files.writeString(meta, withoutChecksum.replaceAll("\"store_id\" : \"[^\"]*\"", old));

        assertThat(host.settings().access().isProtected()).isTrue();
    }

    @Test
    void password_neverAppearsInMessages() throws Exception {
        host.write("sierra.toml", "[access]\npassword = \"topsecret\"\nusers_file = \"users.acl\"");
        assertThat(host.failure())
                .contains("access.users_file = users.acl", "together with access.password")
                .doesNotContain("topsecret");

        host.write("sierra.toml", "[access]\npassword = 12345");
        assertThat(host.failure()).contains("must be a string in quotes").doesNotContain("12345");

        host.write("sierra.toml", "[access]\npassword = \"topsecret\"");
        assertThat(host.settings().access().password()).isEqualTo("topsecret");
        assertThat(host.settings()).asString().doesNotContain("topsecret");
    }
}
