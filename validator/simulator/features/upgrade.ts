/** Governance activates an invented next protocol version, which comes into force during the faults. */

import { type Rules, ruleBook } from "../../../protocol/ledger/rules-by-version.ts";
import { activationDelayBlocks } from "../../../protocol/ledger/state/protocol-version.ts";
import type { Feature } from "./feature.ts";

const first = ruleBook.get(1)!;
/** Only messages of three or four payments become all-or-none, so that the other features' payments can still wait. */
const transferEach: Rules["transferEach"] = (context, message, ...rest) =>
  ([3, 4].includes(message.header.count) ? first.transferAll : first.transferEach)(context, message, ...rest);
const rules = new Map(ruleBook).set(2, { ...first, transferEach });

export const upgrade: Feature = {
  name: "upgrade",
  probability: 0.11,
  shape: () => ({ rules }),
  create: () => ({
    async prepare({ council, tip, until, log }) {
      const protocol = () => tip.state.governance.protocol;
      if (protocol().version === 2) return;
      council.propose({ kind: "activate-protocol", version: 2 });
      await until(() => protocol().next !== undefined, 120_000);
      const { next } = protocol();
      if (!next) return;
      log(`protocol version 2 is granted from block ${next.height} on`);
      await until(() => tip.height >= next.height - 4, 2_000 * activationDelayBlocks);
    },
    tookEffect: ({ tip }) => tip.state.governance.protocol.version === 2,
  }),
};
