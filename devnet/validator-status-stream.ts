/** The connection to one validator, which follows its status. */
import { Code, ConnectError } from "@connectrpc/connect";
import { type Clients, type ClientTls, connectValidator } from "../client/connect.ts";
import { sleep } from "../lib/async/sleep.ts";
import { type SeatStatus, toSeatStatus } from "./seat-status.ts";

export interface LinkHandlers {
  readonly status: (status: SeatStatus) => void;
  /** Called when a connection was lost or failed; it is tried again. */
  readonly down: (reason: string) => void;
}

export interface ValidatorLink extends Clients {
  readonly seat: string;
  readonly close: () => Promise<void>;
}

/** Address of a validator's services. */
export interface RpcEndpoint {
  readonly url: string;
  /** Options for connections that need more than plain HTTP/2 to that address. */
  readonly nodeOptions?: ClientTls;
}

const rpcTimeoutMs = 5_000;
/** Maximum and minimum interval between statuses. Changes are sent as they happen; the minimum throttles a busy chain. */
const statusTimes = { intervalMs: 2_000, closestMs: 100 };
/** Delays between attempts, ms, short because a process on this machine is either there or starting. */
const retryMs = { initial: 20, max: 500 };

export function linkValidator(seat: string, { url, nodeOptions }: RpcEndpoint, handlers: LinkHandlers): ValidatorLink {
  // A paused or starved process keeps its connection.
  const { admin, settlement, close } = connectValidator(url, { tls: () => nodeOptions ?? {}, pingEveryMs: 60_000 });
  const closing = new AbortController();
  const { signal } = closing;

  const follow = async () => {
    for (let wait = retryMs.initial; !signal.aborted; wait = Math.min(retryMs.max, wait * 2)) {
      try {
        // The stream has no deadline, so a unary call first checks that the validator responds.
        await admin.getIdentity({}, { signal, timeoutMs: rpcTimeoutMs });
        wait = retryMs.initial;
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
