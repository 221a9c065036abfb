/** Governance activates an invented next protocol version, which comes into force during the faults. */
import { activationDelayBlocks } from "../../../protocol/ledger/protocol-version.ts";
import type { Feature } from "./feature.ts";

export const upgrade: Feature = {
  name: "upgrade",
  probability: 0.11,
  shape: () => ({ knowsNextVersion: true }),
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
