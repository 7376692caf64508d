package io.sierra.storage.erase;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Reads the top-level scalar fields of a JSON object. */
final class JsonFieldReader {
    private static final JsonFactory JSON = new JsonFactory();

    private JsonFieldReader() {}

    /** Returns the fields as text, or an empty map if the bytes are not a JSON object. */
    static Map<String, String> of(byte[] object) {
        try (JsonParser json = JSON.createParser(object)) {
            return readObject(json);
        } catch (IOException _) {
            return Map.of();
        }
    }

    /** Like {@link #of}, for the object that is the value of a top-level field. */
    static Map<String, String> ofMember(byte[] object, String name) {
        try (JsonParser json = JSON.createParser(object)) {
            boolean isObject = json.nextToken() == JsonToken.START_OBJECT;
            while (isObject && json.nextToken() == JsonToken.FIELD_NAME) {
                if (json.currentName().equals(name)) {
                    return readObject(json);
                }
                json.nextToken();
                json.skipChildren();
            }
            return Map.of();
        } catch (IOException _) {
            return Map.of();
        }
    }

    private static Map<String, String> readObject(JsonParser json) throws IOException {
        Map<String, String> fields = new HashMap<>();
        boolean isObject = json.nextToken() == JsonToken.START_OBJECT;
        while (isObject && json.nextToken() == JsonToken.FIELD_NAME) {
            json.nextToken();
            fields.put(json.currentName(), json.getText());
            json.skipChildren();
        }
        return fields;
    }
}
