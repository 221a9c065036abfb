/** What the RPC port of a validator or an archiver records in its security log (docs/operations/security-log.md). */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { createContextKey } from "@connectrpc/connect";
import { type Source, sourceOf } from "../../lib/security-log/lines.ts";
import { type NumberedLine, SecurityLog } from "../../lib/security-log/security-log.ts";
import { readClientCertificate } from "../../protocol/bank-certificates.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { parseMessage } from "../../protocol/codec/payment-message.ts";
import { type Caller, partyOf } from "./access/authorization.ts";
import type { Log } from "./monitoring/logging.ts";

/** `code`: `ok`, or gRPC's name of the failure. */
type RecordCall = (method: string, code: string, request: object) => void;

/** Carries the recorder of a connection to the middleware, which every call passes. */
export const recordCallKey = createContextKey<RecordCall>(() => {}, { description: "security log" });

const refusals = new Set(["permission_denied", "unauthenticated", "resource_exhausted"]);
/** The methods that take payments, or give out names and accounts. */
const sensitiveMethods = new Set([
  "Submit",
  "SubmitOrder",
  "GetPrivate",
  "ReadExcerpts",
  "ReadPrivatePayloads",
  "ReadCheckpoint",
]);

export interface RpcSecurityOptions {
  readonly log: Log;
  /** Returns whether the caller is known. All unknown callers share one part of the connections. */
  readonly knows: (caller: Caller) => boolean;
  /** Returns whether the caller is one of the swarm's own programs. */
  readonly hasRole?: (caller: Caller) => boolean;
  /** Gets each line too, for a store. `party`: who has caused it. */
  readonly keepSecurityLine?: (line: NumberedLine, party: string) => void;
}

type Holder = Pick<Source["who"], "bank" | "principal">;

function sourceAt(socket: Socket, holder: Holder): Source {
  const leaf = (socket as Partial<TLSSocket>).getPeerX509Certificate?.();
  return sourceOf({ ...(leaf && readClientCertificate(leaf)), ...holder, address: socket.remoteAddress });
}

export function createRpcSecurityLog({ log, knows, hasRole, keepSecurityLine }: RpcSecurityOptions) {
  const security = new SecurityLog((line, party) => {
    // Unlike other events, this one has only those of its fields that apply.
    log("security", line as never);
    keepSecurityLine?.(line, party);
  });
  /** A bank's people are told apart, or one could hide the others' reads behind a flood of their own. */
  function holderOf(caller?: Caller): Holder {
    if (!caller || !knows(caller)) return {};
    const isBanks = caller.kind === "certificate" && caller.bank !== undefined && !caller.site;
    return isBanks ? { bank: caller.bank, principal: caller.principal } : { principal: partyOf(caller) };
  }
  return {
    flush: () => security.flushAll(),
    /** Call it before the socket is destroyed. */
    refuseConnection(socket: Socket, reason: string, caller?: Caller): void {
      security.record(sourceAt(socket, holderOf(caller)), { outcome: "refused", operation: "connect", reason });
    },
    /** Returns the recorder of a connection's calls. Without TLS there is nobody to tell apart. */
    recorderFor(socket: Socket, caller: Caller): RecordCall {
      if (caller.kind === "local") return recordCallKey.defaultValue;
      let source = sourceAt(socket, holderOf(caller));
      // The swarm's gateways list their messages themselves, with the bank's certificate behind each.
      const listsMessages = !hasRole?.(caller);
      return (operation, status, request) => {
        const isRefused = refusals.has(status);
        if (!isRefused && !sensitiveMethods.has(operation)) return;
        // A bank may have connected before this process knew the chain.
        if (source.who.principal === undefined && knows(caller))
          source = sourceOf({ ...source.who, ...holderOf(caller) });
        security.record(source, { outcome: isRefused ? "refused" : "answered", operation, status });
        if (!listsMessages || operation !== "Submit" || status !== "ok") return;
        const message = parseMessage((request as { readonly message: Uint8Array }).message);
        if (message.kind === "ok")
          security.submitted(source, operation, toHex(message.value.header.messageIdHash.subarray(0, 16)));
      };
    },
  };
}
