import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { setTimeoutAfterIo } from "../async/timeout-after-io.ts";

/** Wraps a transport so that answers that arrived within `timeoutMs` are read before the call times out. */
export function withReadDeadline(transport: Transport): Transport {
  return {
    ...transport,
    async unary(method, signal, timeoutMs, header, input, contextValues) {
      if (timeoutMs === undefined) return transport.unary(method, signal, timeoutMs, header, input, contextValues);
      const stop = new AbortController();
      const abort = () => stop.abort(signal?.reason);
      if (signal?.aborted) abort();
      signal?.addEventListener("abort", abort);
      const cancel = setTimeoutAfterIo(timeoutMs, () =>
        stop.abort(new ConnectError(`no answer in ${timeoutMs} ms`, Code.DeadlineExceeded)),
      );
      try {
        return await transport.unary(method, stop.signal, undefined, header, input, contextValues);
      } finally {
        cancel();
        signal?.removeEventListener("abort", abort);
      }
    },
  };
}
