/** Turns an `ApiServerConfig` into Node's request options, for requests, watches and WebSockets alike. */
import type { RequestOptions } from "node:https";
import type { ApiServerConfig } from "./kube-config.ts";

export interface PreparedRequest {
  readonly options: RequestOptions & { readonly headers: Readonly<Record<string, string | string[]>> };
  /** Call this with the status of the response, so that refused credentials are renewed. */
  readonly onStatus: (status: number | undefined) => void;
}

export interface HttpTransport {
  /** Rejects when there are no credentials. */
  readonly prepare: () => Promise<PreparedRequest>;
  /** Closes all connections. */
  readonly close: () => void;
}

export function createHttpTransport(config: ApiServerConfig, userAgent: string): HttpTransport {
  const connection = config.connect();
  return {
    async prepare() {
      const [credentials, base] = await Promise.all([config.credentials.get(), connection.options()]);
      const { authorization, cert, key } = credentials;
      const headers = {
        ...(base.headers as Record<string, string> | undefined),
        ...config.impersonation,
        ...(authorization && { Authorization: authorization }),
        "user-agent": userAgent,
      };
      return {
        options: { ...base, ...(cert && { cert, key }), headers },
        onStatus: (status) => void (status === 401 && config.credentials.refused(credentials)),
      };
    },
    close: connection.close,
  };
}
