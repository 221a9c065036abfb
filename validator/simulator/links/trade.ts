/** Payments between the trade accounts, on every chain. They use up debit caps, and are resent if a restore undoes them. */
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { message } from "../../../protocol/ledger/testing/chain.ts";
import { trueTime } from "../../driver/testing/swarm.ts";
import { spendableOf } from "../books/books.ts";
import { chainNames, placeOf, route } from "../books/views.ts";
import { readBooks } from "../checkers/links.ts";
import type { Dice } from "../dice.ts";
import { banks, ownerOf, tradeAccountOf } from "../parties.ts";
import type { Network } from "./network.ts";

interface Trade {
  readonly number: number;
  readonly debtor: number;
  readonly creditor: number;
  readonly amount: number;
}

const nameOf = ({ number }: Trade) => `trade ${number}`;
/** As `SubmittedPayment.ids` names a UETR. */
const idOf = (trade: Trade) => `UETR ${ownerOf(trade.debtor)} ${nameOf(trade)} 0`;

/** The banks remember their trades across restores. */
export function createTraders(dice: Dice) {
  const trades = new Map<string, Trade>();
  let sent = 0;

  function send({ world, observe }: Network, chain: string, trade: Trade): void {
    const { swarm, others, recorder, tip } = world;
    const { number, ...sides } = trade;
    const now = trueTime(swarm.world);
    const payment = { ...sides, valueDate: dateAt(now) };
    const [id, institution] = [`trade message ${++sent}`, ownerOf(trade.debtor)];
    const bare = others!.chains.get(chain);
    if (!bare) {
      const ids = { id, uetrsOf: nameOf(trade), referencesOf: nameOf(trade) };
      return void world.submit(world.anyMember(), { ...ids, ...payment, institution });
    }
    const signed = message(bare, id, [{ ...payment, id: number }], { institution, expiry: now + 60_000 });
    if (others!.execute(chain, now, [signed])[0] !== 0) return;
    const transfer = { id: idOf(trade), ...sides };
    const entry = { kind: "transfer", chain, height: bare.ledger().executed.height, transfer } as const;
    recorder.record({ kind: "elsewhere", height: tip.height, entry });
    observe();
  }

  return {
    /** Some banks pay much or all of what they can. One tries a chain that may not be its home. */
    pay(network: Network): void {
      const stray = { chain: dice.pick(chainNames), account: tradeAccountOf(dice.pick(banks)) };
      for (const holding of network.holdings()) {
        const { chain, account } = holding;
        const isStray = chain === stray.chain && account === stray.account;
        if (account < tradeAccountOf(0) || !(isStray || (holding.pays && dice.chance(0.5)))) continue;
        const amount = Math.max(1, Math.ceil(spendableOf(holding) * dice.pick([0.2, 0.5, 0.9, 1])));
        const creditor = tradeAccountOf(dice.pick(banks.filter((bank) => bank !== ownerOf(account))));
        const trade = { number: trades.size + 1, debtor: account, creditor, amount };
        trades.set(idOf(trade), trade);
        send(network, chain, trade);
      }
    },
    /** Resends undone trades through a gateway, and by mistake now and then one that stands. */
    resend(network: Network): void {
      const { world, stateOf } = network;
      const books = readBooks(world.history());
      const now = trueTime(world.swarm.world);
      const undone = new Set(books.listUndone().map(({ id }) => id));
      for (const [id, trade] of trades) {
        // A gateway refuses an old payment by its date, which these resends do not keep.
        const isMistaken = books.transfers.has(id) && !world.scenario.features.includes("days") && dice.chance(0.2);
        if (!undone.has(id) && !isMistaken) continue;
        const bank = ownerOf(trade.debtor);
        const former = placeOf(stateOf, bank).formerHomes?.at(-1);
        const isHere = former?.name === world.scenario.links!.here;
        // The former home answers only once it has settled the bank's departure.
        if (isHere && world.progress.streamed() < Math.min(former.height, world.tip.height)) continue;
        const chain = route(stateOf, bank, books.chainsOf(id), now);
        if (chain) send(network, chain, trade);
      }
    },
  };
}
