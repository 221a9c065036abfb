/** A payment's steps on the chain, each with its block, and its time or the time since the first step. */
import type { ConsolePayment } from "../data-source.ts";
import { html } from "./dom.ts";
import { formatCount, formatDuration, formatTime } from "./format.ts";

const formatDelay = (ms: number) => (ms < 10_000 ? `+${formatCount(ms)} ms` : `+${formatDuration(ms)}`);

export function renderTimeline({ timeline }: ConsolePayment): HTMLOListElement {
  const steps = timeline.map(({ state, text, height, time }, at) => {
    const when = at === 0 ? formatTime(time) : formatDelay(time - timeline[0]!.time);
    const place = html("span", { class: "note" }, `#${formatCount(height)} · ${when}`);
    return html("li", {}, html("span", { class: `status ${state}` }, text), " ", place);
  });
  return html("ol", { class: "timeline" }, ...steps);
}
