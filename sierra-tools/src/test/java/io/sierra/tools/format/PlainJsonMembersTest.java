package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PlainJsonMembersTest {
    private static final String CHARACTERS = "{}[]\",:\\ \t\0/019-.eEnué";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'a':'é\\n\\\\\\'\\/\\b\\f\\r\\t','größe':0,'':''}",
                "{'a': 123456789012345678, 'b': null, 'c': true, 'd': false}",
                "{'a':{'b':[1.5e3,'}\\u00e9',null],'c':{}},'d':[ ]}"
            })
    void everyChangeOfOneCharacter_isReadAsByJacksonOrDeclined(String template) throws Exception {
        String line = template.replace('\'', '"');
        assertThat(PlainJsonMembers.of(bufferOf(line))).isNotNull();
        for (int i = 0; i < line.length(); i++) {
            String before = line.substring(0, i);
            compare(before);
            compare(before + line.substring(i + 1));
            for (int other = 0; other < CHARACTERS.length(); other++) {
                compare(before + CHARACTERS.charAt(other) + line.substring(i));
                compare(before + CHARACTERS.charAt(other) + line.substring(i + 1));
            }
        }
    }

    private static void compare(String line) throws IOException, BadLineException {
        JsonMembers plain = PlainJsonMembers.of(bufferOf(line));
        if (plain != null) {
            try (JsonMembers parsed = new ParsedJsonMembers(bufferOf(line))) {
                assertThat(valuesOf(plain)).as(line).isEqualTo(valuesOf(parsed));
            }
        }
    }

    private static List<Object> valuesOf(JsonMembers members) throws IOException, BadLineException {
        List<Object> values = new ArrayList<>();
        for (String name = members.nextName(); name != null; name = members.nextName()) {
            values.addAll(List.of(name, members.token(), members.text(), members.wholeNumber()));
            if (members.token() == JsonToken.VALUE_STRING) {
                values.add(new String(members.stringBytes(), UTF_8));
            }
            values.add(new String(members.verbatim(), UTF_8));
        }
        return values;
    }

    private static ChunkedBuffer bufferOf(String line) {
        byte[] bytes = line.getBytes(UTF_8);
        ChunkedBuffer buffer = new ChunkedBuffer();
        buffer.write(bytes, 0, bytes.length);
        return buffer;
    }
}
