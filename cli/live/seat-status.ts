/** A validator's report about itself, as plain numbers and hexadecimal text. */
import type { GetStatusResponse } from "../../protocol/proto/validator/v1/validator_pb.js";

/** The fields are described at `GetStatusResponse` in protocol/proto/validator/v1/validator.proto. */
export type SeatStatus = Readonly<ReturnType<typeof toSeatStatus>>;

export function toSeatStatus(response: GetStatusResponse) {
  return {
    seat: response.seat,
    region: response.region,
    epoch: Number(response.epoch),
    view: Number(response.view),
    finalizedHeight: Number(response.finalizedHeight),
    settledHeight: Number(response.settledHeight),
    executedHeight: Number(response.executedHeight),
    stateRoot: hex(response.stateRoot),
    role: response.role,
    voting: response.voting,
    notReady: response.notReady,
    queuedPayments: response.queuedPayments,
    settledPayments: Number(response.settledPayments),
    degradedRegions: response.degradedRegions,
    storageCorrupt: response.storageCorrupt,
    archiveProblem: response.archive?.problem ?? "",
    peers: response.peers.map(({ seat, region, connected, rttMs }) => ({ seat, region, connected, rttMs })),
    leader: response.leader,
    timeouts: Number(response.timeouts),
    settlementP50: response.settlementP50,
    settlementP99: response.settlementP99,
    blockTime: Number(response.blockTime),
    block: hex(response.block),
    blockPayments: response.blockPayments,
    blockView: Number(response.blockView),
  };
}

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
