/**
 * Decides which words of a sentence may leave the bank. A message can quote anything, such as a user's name, a URL or a
 * client's address, so a word stays only if it is known or has a harmless shape.
 */

export const omitted = "(omitted)";

/** What a report knows about words, from the objects that it has read. */
export interface Vocabulary {
  /** Names of objects, seats, regions and images, which the report shows anyway. */
  readonly shown: ReadonlySet<string>;
  /** Names of users, and values of variables and annotations. They may look like any other word. */
  readonly withheld: ReadonlySet<string>;
}

/** Any other capitalized word may be a person's name. */
const capitalized = new Set(
  `A Add After All An Applying At Back-off Because Before Block Blocks Both Certificate Check Container Correct Created
  Creating Delete Deleted Deleting Deployment Each Epoch Error Every Failed For Forbidden Gateways If In Insufficient It
  Its Kubernetes Lease Liveness No None Not Nothing One Only Otherwise Payments Pending Pod Pods Pulled Pulling Readiness
  Ready Remove Removing Replacing Restarting Restore Run Running Scaled Seat Seats Secret See Service Set Settlement Started
  Startup Stopping Successfully That The Their There These They This To Unable Until User Validators Wait Waiting When
  While With Without API CPU DNS F HTTP KMS TLS URL blue-green cert-manager`.split(/\s+/),
);

const harmlessShapes = [
  /^[a-z]{1,16}('s)?$/,
  // Reasons and kinds, such as `ImagePullBackOff`, but not `McDonald`.
  /^([A-Z][a-z]{2,15}[A-Z][a-z]{1,15})([A-Z][a-z]{1,15})*$/,
  /^(spec|status)(\.[a-zA-Z]+)+$/,
  // Counts, heights and sizes. An account's number is longer, and an amount has decimals.
  /^\d{1,7}(\/\d{1,3}|m|ms|s|Mi|Gi)?$/,
  /^\d{4}-\d\d-\d\dT[\d:.]+Z$/,
];

const maxTextLength = 2_048;
const gap = "…";

/** Returns the text with `…` in the place of all words that may not leave. */
export function discloseSentence(text: string, { shown, withheld }: Vocabulary): string {
  const isHarmless = (word: string) =>
    shown.has(word) ||
    (!withheld.has(word) && (capitalized.has(word) || harmlessShapes.some((shape) => shape.test(word))));
  return (
    text
      .slice(0, maxTextLength)
      // Programs put into quotes what they were given, and after these words what is secret.
      .replace(/\\?"([^"]*?)\\?"/g, (quote, inside: string) => (shown.has(inside) ? quote : gap))
      .replace(/\b(bearer|basic|password|passphrase|token|user)(:? +)\S+/gi, `$1$2${gap}`)
      // Numbers of accounts and cards are often written in groups.
      .replace(/\b\w*\d\w*( +\d+\b)+/g, gap)
      .replace(/\S+/g, (token) => {
        const [, opening, word = "", closing] = /^([("'`[]*)(.*?)([)"'`\].,:;!?]*)$/.exec(token) ?? [];
        return word === "" || word === "%" || isHarmless(word) ? token : `${opening}${gap}${closing}`;
      })
      .replace(/…( +…)+/g, gap)
  );
}

/** Returns only the codes in a text that may quote a payment or a whole log, such as `ECONNREFUSED`. */
export function discloseCodes(text: string): string {
  const codes =
    /\b(E(CONN[A-Z]+|ADDR[A-Z]+|(HOST|NET)UNREACH|ACCES|AI_AGAIN|IO|MFILE|NOENT|NOMEM|NOSPC|NOTFOUND|PERM|PIPE|ROFS|TIMEDOUT)|(ERR|CERT|UNABLE_TO|SELF_SIGNED|DEPTH_ZERO)_[A-Z_]{1,40}|AccessDenied|NoSuchBucket|(HTTP|status) [1-5]\d\d)\b/g;
  const found = new Set(text.slice(0, maxTextLength).match(codes));
  return [omitted, ...found].join(" ");
}
