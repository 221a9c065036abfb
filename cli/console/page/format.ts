/** Formats of numbers and names on the page. */

const integerFormat = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const oneDecimalFormat = new Intl.NumberFormat("en", { minimumFractionDigits: 1, maximumFractionDigits: 1 });

export const formatCount = (value: number): string => integerFormat.format(value);

/** Formats milliseconds with one decimal below ten, and none above. */
export const formatMs = (value: number | null): string =>
  value === null ? "–" : value < 10 ? oneDecimalFormat.format(value) : integerFormat.format(value);

export const formatRate = (value: number): string =>
  value > 0 && value < 10 ? oneDecimalFormat.format(value) : integerFormat.format(value);

/** Formats bytes as kilobytes, at least 1. */
export const formatKilobytes = (bytes: number): string => integerFormat.format(Math.max(1, bytes / 1_000));

/** Returns the first and last digits of a hash. */
export const shortHash = (hash: string): string => (hash.length > 14 ? `${hash.slice(0, 8)}…${hash.slice(-4)}` : hash);

/** Adds thousands separators to decimal text: "1250000.00" becomes "1,250,000.00". */
export const formatMoney = (amount: string): string =>
  amount.replace(/\B(?=(\d{3})+(?!\d)(?=\.|$))/g, ",").replace(/(\.\d*),/g, "$1");

export const formatTime = (time: number): string =>
  new Date(time).toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });

/** Returns a duration in its two largest units: "23 h 59 min", "4 min 10 s", "9 s". `ms`: milliseconds. */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1_000));
  const parts = [
    [Math.floor(seconds / 86_400), "d"],
    [Math.floor(seconds / 3_600) % 24, "h"],
    [Math.floor(seconds / 60) % 60, "min"],
    [seconds % 60, "s"],
  ] as const;
  const first = parts.findIndex(([value]) => value > 0);
  const shown = first < 0 ? parts.slice(-1) : parts.slice(first, first + 2);
  return shown.map(([value, unit]) => `${value} ${unit}`).join(" ");
}
