/** One request, stream or failed connection on a port for banks, as the security log records it. */
import { hash } from "node:crypto";
import type { Socket } from "node:net";
import { type Source, sourceOf } from "../../lib/security-log/lines.ts";
import type { ClientCertificate } from "../../protocol/bank-certificates.ts";
import { type Caller, certificateOf, holderOf, type Refusal, reauthenticate } from "./authentication.ts";
import type { GatewayContext } from "./handler-context.ts";

/** The label of each status that is a refusal, in `gateway_access_refusals_total`. */
const REFUSALS: Readonly<Record<number, string>> = { 401: "certificate", 403: "permission", 429: "quota" };

/** Returns the first half of the id by which the ledger knows a document. That identifies it, and halves the log. */
const loggedIdOf = (messageId: string): string => hash("sha256", messageId).slice(0, 32);

interface Connection {
  readonly address: string | undefined;
  readonly certificate: ClientCertificate | undefined;
  /** That of its latest request, which the next one nearly always has too. */
  source?: Source;
}

const connections = new WeakMap<Socket, Connection>();

export class Visit {
  /** A row of `permissions`. A request that matches none keeps this name, because its path may hold anything. */
  operation = "unknown";
  readonly #gateway: GatewayContext;
  readonly #connection: Connection;
  #caller: Caller | undefined;
  #refusal: Refusal | undefined;
  #source: Source | undefined;

  /** The socket must be open, or it no longer tells its address and certificate. */
  constructor(gateway: GatewayContext, socket: Socket) {
    let connection = connections.get(socket);
    if (connection === undefined) {
      connection = { address: socket.remoteAddress, certificate: certificateOf(socket) };
      connections.set(socket, connection);
    }
    this.#gateway = gateway;
    this.#connection = connection;
  }

  /** Takes the result of `admit`. */
  identify(admitted: Caller | Refusal): void {
    this.#caller = admitted.kind === "refused" ? admitted.caller : admitted;
    this.#refusal = admitted.kind === "refused" ? admitted : undefined;
  }

  /** `status`: as in HTTP. `detail` is kept only for a refusal: that of another answer may quote a document. */
  answered(status: number, detail?: string): void {
    const lost = status === 503 ? this.#lostAccess(detail) : undefined;
    const kind = lost ? "unconfirmed" : REFUSALS[status];
    const { operation } = this;
    const { metrics } = this.#gateway;
    if (kind) metrics.gateway_access_refusals_total.inc({ kind });
    if (lost?.list) metrics.gateway_revocation_list_refusals_total.inc(lost.list);
    const outcome = kind ? "refused" : "answered";
    this.#gateway.security.record(this.#describe(), { outcome, operation, status, reason: kind && detail });
  }

  /** Records that the connection is ended without an answer. */
  disconnected(reason: string): void {
    this.#gateway.metrics.gateway_access_refusals_total.inc({ kind: "connection" });
    this.#gateway.security.record(this.#describe(), { outcome: "refused", operation: "connect", reason });
  }

  /** Records a document by the hash of its MsgId, which is its id in the ledger. Call it before anything is signed. */
  submitted(messageId: string): void {
    this.#gateway.security.submitted(this.#describe(), this.operation, loggedIdOf(messageId));
  }

  /** Records a decision on a pending payment, unless its answer's status shows that it had no effect. */
  decided(id: string | undefined, status: number): void {
    if (id === undefined || (status >= 400 && status < 500) || !/^[0-9a-f]{32}$/.test(id)) return;
    this.#gateway.security.submitted(this.#describe(), this.operation, id);
  }

  /**
   * Returns the refusal behind a 503, if that was given because the certificate may have been revoked. A caller that was
   * admitted is checked again, since an open request or stream can end for the same reason.
   */
  #lostAccess(detail: string | undefined): Refusal | undefined {
    const refusal = this.#refusal ?? (this.#caller && reauthenticate(this.#gateway, this.#caller));
    return refusal?.isAccessLost && refusal.reason === detail ? refusal : undefined;
  }

  #describe(): Source {
    if (this.#source) return this.#source;
    const connection = this.#connection;
    const { address, certificate, source: last } = connection;
    const holder = this.#caller
      ? { bank: this.#caller.institution.bic, principal: this.#caller.principal.name }
      : certificate && holderOf(this.#gateway, certificate);
    const isSame = last !== undefined && last.who.bank === holder?.bank && last.who.principal === holder?.principal;
    this.#source = isSame ? last : sourceOf({ ...certificate, ...holder, address });
    connection.source = this.#source;
    return this.#source;
  }
}
