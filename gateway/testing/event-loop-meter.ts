/**
 * Measures the event loop of a program that is started with `node --import` of this file. It answers each message of
 * the parent process with the longest turn since the last one, in ms of the thread's CPU time: waiting for a core does
 * not count.
 */
let longest = 0;
let before = 0;

function sample(): void {
  const { user, system } = process.threadCpuUsage();
  const now = (user + system) / 1000;
  longest = Math.max(longest, now - before);
  before = now;
}

/** Returns the longest turn since the last call, ms. */
export function longestTurn(): number {
  const turn = longest;
  longest = 0;
  return turn;
}

process.on("message", () => process.send?.(longestTurn()));
process.channel?.unref();

function turn(): void {
  sample();
  // Unreferenced, because the loop would otherwise spin for ever with nothing else to do.
  setImmediate(turn).unref();
}
sample();
longest = 0;
turn();
