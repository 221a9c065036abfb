/** The simple types of XML Schema as ISO 20022 uses them. Each check takes time linear in the text. */

export interface ValueType {
  readonly kind: "text" | "number" | "date" | "other";
  readonly admits: (text: string) => boolean;
  /** The most characters of a free text. Codes and texts with a pattern have none. */
  readonly maxLength?: number;
  /** Describes the fault of a text that is not allowed, without quoting it. */
  readonly fault: string;
}

/** Reads one line of the generated tables. */
export function valueType(kind: string, facets: readonly string[]): ValueType {
  const [first = "-", second = "-", third = "-"] = facets;
  switch (kind) {
    case "string":
      return textType(number(first, 0), number(second, Number.POSITIVE_INFINITY), third);
    case "codes":
      return codes(facets);
    case "decimal":
      return decimal(number(first, Number.POSITIVE_INFINITY), number(second, Number.POSITIVE_INFINITY), third !== "-");
    case "boolean":
      return {
        kind: "other",
        admits: (text) => /^(?:true|false|1|0)$/.test(collapse(text)),
        fault: "it is neither true nor false",
      };
    case "base64Binary":
      return {
        kind: "other",
        admits: (text) => isBase64(text, number(second, Number.POSITIVE_INFINITY)),
        fault: "it is not base64, or too long",
      };
    case "dateTime":
      return dateTime(first);
    case "date":
      return { kind: "date", admits: (text) => isDate(collapse(text)), fault: "there is no such date" };
    case "time":
      return { kind: "date", admits: (text) => isTime(collapse(text)), fault: "there is no such time" };
    case "gYear":
      return { kind: "date", admits: (text) => YEAR.test(collapse(text)), fault: "it is not a year" };
    case "gYearMonth":
      return { kind: "date", admits: (text) => YEAR_MONTH.test(collapse(text)), fault: "it is not a month of a year" };
    default:
      throw new Error(`the tables have a type ${kind} that is not known`);
  }
}

const number = (facet: string, absent: number): number => (facet === "-" ? absent : Number(facet));

function textType(minLength: number, maxLength: number, pattern: string): ValueType {
  if (pattern !== "-") {
    const expression = new RegExp(`^(?:${pattern})$`);
    return {
      kind: "text",
      admits: (text) => expression.test(text),
      fault: "it does not have the form that the schema demands",
    };
  }
  return {
    kind: "text",
    admits: (text) => text.length >= minLength && !isLongerThan(text, maxLength),
    maxLength,
    fault:
      minLength > 0
        ? `the text is empty or longer than ${maxLength} characters`
        : `the text is longer than ${maxLength} characters`,
  };
}

function codes(all: readonly string[]): ValueType {
  const set = new Set(all);
  const named = all.length <= 8 ? all.join(", ") : `the schema's ${all.length}`;
  return { kind: "text", admits: (text) => set.has(text), fault: `the code is none of ${named}` };
}

/** Counts characters as XML Schema does: a surrogate pair is one. */
const isLongerThan = (text: string, characters: number): boolean =>
  text.length > characters && (text.length > 2 * characters || [...text].length > characters);

/** Trims white space, which matters in texts only. XML allows no other characters up to code 32. */
export function collapse(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && text.charCodeAt(from) <= 32) from += 1;
  while (to > from && text.charCodeAt(to - 1) <= 32) to -= 1;
  return to - from === text.length ? text : text.slice(from, to);
}

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)$/;

/** Returns the significant digits before and after a number's point, and its sign; undefined when it is no number. */
export function digitsOf(
  text: string,
): { readonly whole: string; readonly fraction: string; readonly negative: boolean } | undefined {
  const number = collapse(text);
  if (!NUMBER.test(number)) return undefined;
  const point = number.indexOf(".");
  const end = point < 0 ? number.length : point;
  let from = 0;
  let to = number.length;
  while (from < end && !(number.charCodeAt(from) > 48)) from += 1;
  if (point >= 0) while (to > end + 1 && number.charCodeAt(to - 1) === 48) to -= 1;
  const whole = number.slice(from, end);
  const fraction = number.slice(end + 1, to);
  return { whole, fraction, negative: number.charCodeAt(0) === 45 && whole.length + fraction.length > 0 };
}

function decimal(digits: number, fractionDigits: number, isUnsigned: boolean): ValueType {
  return {
    kind: "number",
    admits(text) {
      const read = digitsOf(text);
      if (read === undefined || (isUnsigned && read.negative)) return false;
      return read.fraction.length <= fractionDigits && read.whole.length + read.fraction.length <= digits;
    },
    fault: `it is not a number of at most ${digits} digits, ${fractionDigits} of them after the point`,
  };
}

const ZONE = "(?:Z|[+-](?:(?:0\\d|1[0-3]):[0-5]\\d|14:00))?";
const DAY = "-?(?:[1-9]\\d{3,}|0(?!000)\\d{3})-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\\d|3[01])";
const CLOCK = "(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?|24:00:00(?:\\.0+)?)";
const DATE = new RegExp(`^${DAY}${ZONE}$`);
const DATE_TIME = new RegExp(`^${DAY}T${CLOCK}${ZONE}$`);
const TIME = new RegExp(`^${CLOCK}${ZONE}$`);
const YEAR = new RegExp(`^-?(?:[1-9]\\d{3,}|0\\d{3})${ZONE}$`);
const YEAR_MONTH = new RegExp(`^-?(?:[1-9]\\d{3,}|0\\d{3})-(?:0[1-9]|1[0-2])${ZONE}$`);

function dateTime(pattern: string): ValueType {
  const form = pattern === "-" ? undefined : new RegExp(`^(?:${pattern})$`);
  const admits = (text: string): boolean => isDateTime(collapse(text)) && (form?.test(collapse(text)) ?? true);
  return { kind: "date", admits, fault: "there is no such date and time" };
}

const isDate = (text: string): boolean => DATE.test(text) && isInMonth(text);
const isDateTime = (text: string): boolean => DATE_TIME.test(text) && isInMonth(text);
const isTime = (text: string): boolean => TIME.test(text);

/** True if the month has the day. The text begins with a `DAY`. */
function isInMonth(text: string): boolean {
  const yearEnd = text.indexOf("-", 1);
  const day = twoDigitsAt(text, yearEnd + 4);
  return day <= 28 || day <= daysInMonth(Number(text.slice(0, yearEnd)), twoDigitsAt(text, yearEnd + 1));
}

/** Returns the number that two digits at a position stand for. */
export const twoDigitsAt = (text: string, at: number): number =>
  (text.charCodeAt(at) - 48) * 10 + text.charCodeAt(at + 1) - 48;

/** `month` is from 1 to 12. */
export function daysInMonth(year: number, month: number): number {
  if (month !== 2) return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
  return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28;
}

function isBase64(text: string, maxBytes: number): boolean {
  const packed = text.replace(/[ \t\r\n]/g, "");
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(packed) || packed.length % 4 !== 0) return false;
  return Buffer.byteLength(packed, "base64") <= maxBytes;
}
