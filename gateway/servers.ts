/** The gateway's two ports for institutions. They share quotas, and drain together. */

import type { Logger } from "pino";
import { sleep } from "../lib/async/sleep.ts";
import type { GatewayContext } from "./api/handler-context.ts";
import { createQuotas, UNITS_PER_FILE } from "./api/quotas.ts";
import { createGrpcServer } from "./grpc/server.ts";
import { createHttpServer } from "./http/server.ts";

const FLUSH_CHECK_MS = 50;

/** Creates the servers, not listening yet. `renewMs` is the interval between checks of the certificates. */
export async function createGatewayServers(gateway: GatewayContext, log: Logger, renewMs?: number) {
  const context = { gateway, log, renewMs, quotas: createQuotas(gateway.config.limits) };
  const { gateway_files_in_flight: inFlight, gateway_files_waiting: waiting } = gateway.metrics;
  Object.assign(inFlight, { collect: () => inFlight.set(context.quotas.files.used / UNITS_PER_FILE) });
  Object.assign(waiting, { collect: () => waiting.set(context.quotas.outcomes.used) });
  const http = await createHttpServer(context);
  const grpc =
    gateway.config.listen.grpcPort === undefined ? undefined : createGrpcServer(context, http.drain.stopping);
  return {
    server: http.server,
    grpc,
    quotas: context.quotas,
    /** See `Drain.end`. Files that were answered early get their outcomes too. */
    async drain(grace: AbortSignal): Promise<void> {
      async function flush(): Promise<void> {
        while (context.quotas.outcomes.used > 0 && !grace.aborted) await sleep(FLUSH_CHECK_MS, grace);
      }
      const closed = grpc?.end(grace);
      // Feeds stay open for the outcomes of the documents that streams have taken.
      await Promise.all([closed, http.drain.end(grace, Promise.resolve(grpc?.stopIntake()).then(flush))]);
      await flush();
    },
  };
}
