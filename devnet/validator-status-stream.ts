/** The connection to one validator, which follows its status. */
import type { SecureClientSessionOptions } from "node:http2";
import { type Client, Code, ConnectError, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { sleep } from "../lib/async/sleep.ts";
import { withReadDeadline } from "../lib/net/timeout-after-io-transport.ts";
import { AdminService, SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { type SeatStatus, toSeatStatus } from "./seat-status.ts";

export interface LinkHandlers {
  readonly status: (status: SeatStatus) => void;
  /** Called when a connection was lost or failed; it is tried again. */
  readonly down: (reason: string) => void;
}

export interface ValidatorLink {
  readonly seat: string;
  readonly admin: Client<typeof AdminService>;
  readonly settlement: Client<typeof SettlementService>;
  readonly close: () => Promise<void>;
}

/** Address of a validator's services. */
export interface RpcEndpoint {
  readonly url: string;
  /** Options for connections that need more than plain HTTP/2 to that address. */
  readonly nodeOptions?: SecureClientSessionOptions;
}

const rpcTimeoutMs = 5_000;
/** Maximum and minimum interval between statuses; the minimum throttles a busy chain. */
const statusTimes = { intervalMs: 250, closestMs: 100 };
/** Delays between attempts, ms, short because a process on this machine is either there or starting. */
const retryMs = { initial: 20, max: 500 };

export function linkValidator(seat: string, { url, nodeOptions }: RpcEndpoint, handlers: LinkHandlers): ValidatorLink {
  const options = { httpVersion: "2", baseUrl: url, ...(nodeOptions ? { nodeOptions } : {}) } as const;
  const transport = withReadDeadline(createConnectTransport(options));
  const admin = createClient(AdminService, transport);
  const settlement = createClient(SettlementService, transport);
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
    },
  };
}
