/** The connection to one validator, which follows its status. */
import { Code, ConnectError } from "@connectrpc/connect";
import { type Clients, connectValidator } from "../../client/connect.ts";
import { sleep } from "../../lib/async/sleep.ts";
import type { RpcEndpoint } from "../cluster/validator-client.ts";
import { type SeatStatus, toSeatStatus } from "./seat-status.ts";

export interface LinkHandlers {
  readonly status: (status: SeatStatus) => void;
  /** Called when a connection was lost or failed; it is tried again. */
  readonly down: (reason: string) => void;
}

export interface ValidatorLink extends Pick<Clients, "admin" | "settlement"> {
  readonly seat: string;
  readonly close: () => Promise<void>;
}

/** Maximum and minimum interval between statuses. Changes are sent as they happen; the minimum throttles a busy chain. */
const statusTimes = { intervalMs: 2_000, closestMs: 100 };
/** Times in ms. Attempts follow closely, because a process on this machine is either there or starting. */
const directTimes = { timeout: 5_000, firstRetry: 20, lastRetry: 500 };
const forwardedTimes = { timeout: 20_000, firstRetry: 250, lastRetry: 2_000 };

export function linkValidator(seat: string, endpoint: RpcEndpoint, handlers: LinkHandlers): ValidatorLink {
  const { url, nodeOptions, isForwarded } = endpoint;
  const times = isForwarded ? forwardedTimes : directTimes;
  // A paused or starved process keeps its connection. One through the API server must not outlast a lost network.
  const pingEveryMs = isForwarded ? 10_000 : 60_000;
  const { admin, settlement, close } = connectValidator(url, { tls: () => nodeOptions ?? {}, pingEveryMs });
  const closing = new AbortController();
  const { signal } = closing;

  const follow = async () => {
    for (let wait = times.firstRetry; !signal.aborted; wait = Math.min(times.lastRetry, wait * 2)) {
      try {
        // The stream has no deadline, so a unary call first checks that the validator responds.
        await admin.getIdentity({}, { signal, timeoutMs: times.timeout });
        wait = times.firstRetry;
        for await (const response of admin.watchStatus(statusTimes, { signal }))
          handlers.status(toSeatStatus(response));
        handlers.down("it closed the stream");
      } catch (error) {
        if (signal.aborted) return;
        const { code, rawMessage } = ConnectError.from(error);
        handlers.down(rawMessage);
        if (code === Code.FailedPrecondition || code === Code.InvalidArgument) return;
      }
      await sleep(wait, signal);
    }
  };
  const ended = follow();

  return {
    seat,
    admin,
    settlement,
    close: async () => {
      closing.abort();
      await ended;
      close();
    },
  };
}
