package io.sierra.tools.store;

import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;

/**
 * Gives the proxy to the clients that the SDK creates by itself, in order to assume an IAM role.
 * The SDK instantiates this class by reflection.
 */
public final class StsHttpService implements SdkHttpService {
    /** Makes this class the source of the SDK's default HTTP clients. */
    static void register() {
        System.setProperty(
                SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), StsHttpService.class.getName());
    }

    @Override
    public SdkHttpClient.Builder<?> createHttpClientBuilder() {
        return new S3HttpClient.Builder(new ProxyVariables(System.getenv()), /* trust= */ null);
    }
}
