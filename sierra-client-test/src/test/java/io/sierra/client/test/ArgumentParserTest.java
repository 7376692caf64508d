package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespValue;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the in-memory store parses partition keys as the server does. */
final class ArgumentParserTest {
    /** The partition key of {@code order-1}. */
    private static final String KEY = "ed389b27-52a3-5d70-9099-7a11547b8e8c";

    @ParameterizedTest
    @ValueSource(strings = {KEY, "{" + KEY + "}", "{order-1}"})
    void partitionKey_givenAsUuidOrTag_parsesToSameKey(String word) throws Exception {
        ArgumentParser words =
                new ArgumentParser(
                        new RespValue.Array(List.of(new RespValue.Text(word.getBytes(UTF_8)))));

        assertThat(words.key()).hasToString(KEY);
    }
}
