/** The settlement service's calls for relayers, and for the tools that manage links. */
import { Code, type ConnectRouter, type HandlerContext } from "@connectrpc/connect";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { relayIntervalMs } from "../../../protocol/ledger/state/links/timing.ts";
import { SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { callerKey, mayOperate } from "../access/authorization.ts";
import { forbidden, retryLater } from "../errors.ts";
import type { SettlementOptions } from "./settlement.ts";

type Options = Pick<SettlementOptions, "services" | "calls" | "readers" | "gateways" | "operators" | "relayers">;

export function routeLinks(router: ConnectRouter, options: Options): void {
  const { services, calls, readers, gateways, operators, relayers = [] } = options;
  /** Totals show every bank's flows, as block ranges do. */
  function requireReader(context: HandlerContext): void {
    if (!mayOperate(context.values.get(callerKey), [...readers, ...relayers, ...gateways, ...operators]))
      throw forbidden("read links");
  }

  router.rpc(
    SettlementService.method.getLinks,
    calls.unary(({ name, withTotals }, context) => {
      requireReader(context);
      const settled = services().settledSections();
      if (!settled) throw retryLater(Code.Unavailable, "this validator has no recent settled state", 1_000);
      const { links } = settled.sections;
      const named = links?.all.filter((link) => name === "" || link.name === name) ?? [];
      const brief = named.map((link) => ({ ...link, received: "", outbox: { ...link.outbox, totals: "" } }));
      return {
        chainId: settled.chainId,
        links: links ? canonicalJson({ ...links, ...(withTotals ? { all: named } : { all: brief, swept: "" }) }) : "",
        height: BigInt(settled.height),
        time: BigInt(settled.time),
        relayIntervalMs: relayIntervalMs(links?.all.length ?? 0),
      };
    }),
  );

  router.rpc(
    SettlementService.method.getPacket,
    calls.unary(({ name, fromEpoch, heldPages, revision, rowsRead, knownOutbox }, context) => {
      requireReader(context);
      const copy = { pages: heldPages.split(" "), revision: Number(revision), rowsRead };
      const query = { name, fromEpoch: Number(fromEpoch), copy, knownOutbox };
      const packet = services().packet(query);
      if (!packet) throw retryLater(Code.Unavailable, "no settled header proves the outbox of such a link", 250);
      return { ...packet, height: BigInt(packet.height), time: BigInt(packet.time) };
    }),
  );
}
