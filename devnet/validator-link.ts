/** The connection to one validator: it reads the identity, provides the genesis document, and follows the status. */
import type { SecureClientSessionOptions } from "node:http2";
import { type Client, Code, ConnectError, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { sleep } from "../lib/async/sleep.ts";
import { withReadDeadline } from "../lib/net/deadline-transport.ts";
import { AdminService, SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { type SeatStatus, toSeatStatus } from "./seat-status.ts";

/** Public keys of the identity in a validator's volume. */
export interface Identity {
  readonly blsKey: Uint8Array;
  readonly peerKey: Uint8Array;
  readonly proofOfPossession: Uint8Array;
}

export interface LinkHandlers {
  /** Called at every connection and reconnection. */
  readonly identity: (identity: Identity) => void;
  readonly status: (status: SeatStatus) => void;
  /** Called when a connection was lost or failed; it is tried again. */
  readonly down: (reason: string) => void;
  /** Called when the validator refuses the genesis document, so that trying again is pointless. */
  readonly refused: (reason: string) => void;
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

/** Opens a link, which gives the validator the genesis document once `genesis` resolves; absent: it gives none. */
export function linkValidator(
  seat: string,
  { url, nodeOptions }: RpcEndpoint,
  genesis: Promise<Uint8Array> | undefined,
  handlers: LinkHandlers,
): ValidatorLink {
  const transport = withReadDeadline(
    createConnectTransport({
      httpVersion: "2",
      baseUrl: url,
      ...(nodeOptions ? { nodeOptions } : {}),
    }),
  );
  const admin = createClient(AdminService, transport);
  const settlement = createClient(SettlementService, transport);
  const closing = new AbortController();
  const { signal } = closing;
  const aborted = new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  aborted.catch(() => {});

  const follow = async () => {
    for (let wait = retryMs.initial; !signal.aborted; wait = Math.min(retryMs.max, wait * 2)) {
      try {
        handlers.identity(await admin.getIdentity({}, { signal, timeoutMs: rpcTimeoutMs }));
        if (genesis) {
          const document = await Promise.race([genesis, aborted]);
          await admin.provideGenesis({ genesis: document }, { signal, timeoutMs: rpcTimeoutMs });
        }
        wait = retryMs.initial;
        for await (const response of admin.watchStatus(statusTimes, { signal }))
          handlers.status(toSeatStatus(response));
        handlers.down("it closed the stream");
      } catch (error) {
        if (signal.aborted) return;
        const { code, rawMessage } = ConnectError.from(error);
        if (code === Code.FailedPrecondition || code === Code.InvalidArgument) return handlers.refused(rawMessage);
        handlers.down(rawMessage);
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
