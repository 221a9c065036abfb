/** The strip of blocks, newest first. */
import type { ConsoleBlock, ConsoleStats } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatTime, shortHash } from "./format.ts";

const maxBlocks = 48;

export interface BlocksView {
  readonly show: (block: ConsoleBlock) => void;
  readonly showStats: (stats: ConsoleStats) => void;
}

export function createBlocks(): BlocksView {
  const list = byId("blocks", HTMLOListElement);
  list.replaceChildren();
  let settled = 0;
  const mark = (tile: HTMLElement) => {
    const isSettled = heightOf(tile) <= settled;
    tile.dataset["settled"] = String(isSettled);
    const status = tile.querySelector(".block-state");
    if (status) setText(status, isSettled ? "settled" : "final");
  };
  return {
    show: (block) => {
      // Blocks usually arrive in order, but one may be reported as settled before it is reported as final.
      const older = [...list.children].find((tile) => heightOf(tile) <= block.height);
      if (older !== undefined && heightOf(older) === block.height) return;
      const tile = html(
        "li",
        { class: "block", "data-height": block.height, "data-full": block.payments > 0 ? "yes" : "no" },
        html("p", { class: "block-height" }, `#${formatCount(block.height)}`),
        html("p", { class: "block-payments" }, paymentsText(block.payments)),
        html("p", { class: "block-facts" }, `view ${formatCount(block.view)} · ${formatTime(block.time)}`),
        html("p", { class: "block-facts" }, html("code", {}, shortHash(block.hash))),
        html("p", { class: "block-state" }, "final"),
      );
      mark(tile);
      list.insertBefore(tile, older ?? null);
      while (list.childElementCount > maxBlocks) list.lastElementChild?.remove();
    },
    showStats: ({ settledHeight }) => {
      if (settledHeight === settled) return;
      settled = settledHeight;
      for (const tile of list.children) if (tile instanceof HTMLElement) mark(tile);
    },
  };
}

const heightOf = (tile: Element): number => (tile instanceof HTMLElement ? Number(tile.dataset["height"]) : 0);

function paymentsText(payments: number): string {
  if (payments === 0) return "empty";
  return payments === 1 ? "1 payment" : `${formatCount(payments)} payments`;
}
