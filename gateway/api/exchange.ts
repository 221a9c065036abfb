/** One authenticated request, document or stream, on either transport, with what it holds of its institution's quotas. */

import type { ReserveCapacity } from "../runtime/http-responses.ts";
import { type Caller, cutWhenRevoked, reserveNameOf } from "./authentication.ts";
import type { GatewayContext } from "./handler-context.ts";
import { stopsTheft } from "./permissions.ts";
import { BYTES_PER_PLACE, type Quotas, SMALL_BYTES, TRANSACTION_BYTES, UNITS_PER_FILE } from "./quotas.ts";
import type { Visit } from "./visit.ts";

/** Each `take` method returns false, and takes nothing, if the quota is used up. A class, as each document has one. */
export class Exchange {
  readonly gateway: GatewayContext;
  readonly quotas: Quotas;
  readonly caller: Caller;
  readonly visit: Visit;
  private units = 0;
  private hasSpareSlot = false;
  private places = 0;
  private bytes = 0;
  private messageBytes = 0;
  private payments = 0;
  private streams = 0;
  private requests = 0;
  /** The name under which it holds a place of its bank's reserve. */
  private reservedAs: string | undefined;
  private watch: NodeJS.Timeout | undefined;

  constructor(gateway: GatewayContext, quotas: Quotas, caller: Caller, visit: Visit) {
    this.gateway = gateway;
    this.quotas = quotas;
    this.caller = caller;
    this.visit = visit;
  }

  /** Destroys the response or stream if the caller loses its access before `release`. */
  guard(response: { readonly destroyed: boolean; destroy(): unknown }): void {
    this.watch = cutWhenRevoked(this.gateway, this.caller, () => {
      if (response.destroyed) return;
      this.visit.answered(403, "the caller has lost its access, and its request was cut off");
      response.destroy();
    });
  }

  /** Takes the slot of a file, unless it has one. `size` in bytes; `Infinity` if it is not known. */
  takeFile(size: number): boolean {
    if (this.units > 0) return true;
    const { bic, zone } = this.caller.institution;
    const parts = size <= SMALL_BYTES ? 1 : UNITS_PER_FILE;
    if (!this.quotas.files.tryAcquire(bic, parts, zone)) return false;
    if (this.hasSpareSlot) this.releaseSlot();
    this.units = parts;
    return true;
  }

  /** Takes a slot that only a decision may keep once it is parsed. The document must be small. */
  takeSpareSlot(): boolean {
    this.hasSpareSlot ||= this.quotas.decisions.tryAcquire(this.caller.institution.bic, 1);
    return this.hasSpareSlot;
  }

  /** Takes the places in which a file will wait for its outcome. `size` in bytes. */
  takePlaces(size: number, transactions: number): boolean {
    const { bic, zone } = this.caller.institution;
    // However short a transaction is in its document, it takes memory as a record.
    const weight = Math.max(size, TRANSACTION_BYTES * transactions);
    const isLarge = this.units === UNITS_PER_FILE;
    if (isLarge && !this.takeBytes(Math.max(0, Math.min(weight, this.gateway.config.limits.maxFileBytes) - this.bytes)))
      return false;
    const places = Math.ceil((isLarge ? SMALL_BYTES : weight) / BYTES_PER_PLACE);
    const isTaken = this.quotas.outcomes.tryAcquire(bic, places, zone);
    if (isTaken) this.places += places;
    return isTaken;
  }

  /** Gives up the slot of a file that now waits in its places. */
  releaseSlot(): void {
    if (this.units === 0 && !this.hasSpareSlot) return;
    const { bic, zone } = this.caller.institution;
    if (this.units > 0) this.quotas.files.release(bic, this.units, zone);
    if (this.hasSpareSlot) this.quotas.decisions.release(bic, 1);
    this.units = 0;
    this.hasSpareSlot = false;
    this.quotas.released.notify();
  }

  /** Takes memory for more of the file. A small file's slot includes it. */
  takeBytes(more: number): boolean {
    if (this.units < UNITS_PER_FILE) return true;
    const { bic, zone } = this.caller.institution;
    const isTaken = this.quotas.bytes.tryAcquire(bic, more, zone);
    if (isTaken) this.bytes += more;
    return isTaken;
  }

  /** Takes memory for a stream's next message. */
  takeMessage(bytes: number): boolean {
    const { bic, zone } = this.caller.institution;
    const isTaken = this.quotas.messages.tryAcquire(bic, bytes, zone);
    if (isTaken) this.messageBytes += bytes;
    return isTaken;
  }

  releaseMessage(): void {
    if (this.messageBytes === 0) return;
    const { bic, zone } = this.caller.institution;
    this.quotas.messages.release(bic, this.messageBytes, zone);
    this.messageBytes = 0;
    this.quotas.released.notify();
  }

  /** Takes the place of a request without a document. */
  takeRequest(): boolean {
    const isTaken = this.quotas.requests.tryAcquire(this.caller.institution.bic, 1);
    if (isTaken) this.requests += 1;
    return isTaken || this.takeReserve();
  }

  /** Takes the place of a long poll or a stream. */
  takeStream(): boolean {
    const isTaken = this.quotas.waiting.tryAcquire(this.caller.institution.bic, 1);
    if (isTaken) this.streams += 1;
    return isTaken || this.takeReserve();
  }

  /** One place of the reserve stands for both of those. */
  private takeReserve(): boolean {
    const { institution, operation, certificate, principal } = this.caller;
    if (this.reservedAs === undefined && stopsTheft(operation)) {
      const name = reserveNameOf(certificate, principal.name);
      if (this.quotas.reservedRequests(institution.bic).tryAcquire(name, 1)) this.reservedAs = name;
    }
    return this.reservedAs !== undefined;
  }

  readonly reserveCapacity: ReserveCapacity = (more) => {
    const isTaken = this.quotas.responsePayments.tryAcquire(this.caller.institution.bic, more);
    if (isTaken) this.payments += more;
    return isTaken;
  };

  releaseBytes(): void {
    const { bic, zone } = this.caller.institution;
    if (this.bytes > 0) this.quotas.bytes.release(bic, this.bytes, zone);
    this.bytes = 0;
  }

  /** Releases everything. Call it when the work has ended, and its answer has been read or its client has left. */
  release(): void {
    const { outcomes, requests, waiting, responsePayments, released } = this.quotas;
    const { bic, zone } = this.caller.institution;
    clearInterval(this.watch);
    this.releaseBytes();
    this.releaseMessage();
    this.releaseSlot();
    if (this.places > 0) outcomes.release(bic, this.places, zone);
    if (this.requests > 0) requests.release(bic, this.requests);
    if (this.streams > 0) waiting.release(bic, this.streams);
    if (this.payments > 0) responsePayments.release(bic, this.payments);
    if (this.reservedAs !== undefined) this.quotas.reservedRequests(bic).release(this.reservedAs, 1);
    this.reservedAs = undefined;
    this.places = this.requests = this.streams = this.payments = 0;
    released.notify();
  }
}
