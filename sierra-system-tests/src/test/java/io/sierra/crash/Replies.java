package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Unpacks replies that contain an array of maps. */
final class Replies {
    private Replies() {}

    static List<Dictionary> mapsOf(RespValue array) throws IOException {
        if (!(array instanceof RespValue.Array(List<RespValue> elements))) {
            throw RespValue.unexpected(array);
        }
        List<Dictionary> maps = new ArrayList<>();
        for (RespValue element : elements) {
            maps.add(element.asDictionary());
        }
        return maps;
    }

    static List<Dictionary> eventsOf(RespValue page) throws IOException {
        return mapsOf(page.asDictionary().get("events"));
    }
}
