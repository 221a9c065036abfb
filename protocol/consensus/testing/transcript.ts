/**
 * A transcript lists inputs to one member of four, line by line, each followed by the member's reactions. Members are
 * called a, b, c and d; c is under test. Signatures are genuine, and timers run.
 */
import { startEpoch, step } from "../state-machine-step.ts";
import {
  type BatchReference,
  type Block,
  type Certificate,
  type Digest,
  type Effect,
  height,
  type Input,
  type SeatIndex,
  seatIndex,
  type Timer,
  type View,
  type Vote,
  type VoteKind,
  view,
  zeroDigest,
} from "../types.ts";
import { asVerified, hashOf } from "./cluster.ts";
import { block, certificate, config, coverage, proposal, self, vote } from "./single-member-harness.ts";

const nameOf = (seat: SeatIndex) => "abcd"[seat] ?? "unknown";
const seatOf = (name: string) => seatIndex("abcd".indexOf(name));
const certificateNames = { notarize: "notarization", nullify: "nullification", finalize: "finalization" } as const;

/**
 * Returns the transcript with the member's current reactions. Lines that are neither input (`> …`) nor reaction
 * (indented) are kept.
 */
export function runTranscript(text: string): string {
  const interpret = createInterpreter();
  return text
    .split("\n")
    .filter((line) => !line.startsWith("    "))
    .flatMap((line) =>
      line.startsWith("> ") ? [line, ...interpret(line.slice(2)).map((reaction) => `    ${reaction}`)] : [line],
    )
    .join("\n");
}

/** Returns a function that feeds one line's input to the member and returns its reactions. */
function createInterpreter(): (line: string) => readonly string[] {
  const begin = { height: height(0), root: config.anchor.root, coverage };
  let state = startEpoch(config, self, begin);
  let now = 0;
  const timers = new Map<Timer, { readonly at: number; readonly view: View }>();
  const blocks = new Map<string, Block>();
  const batches = new Map<string, BatchReference>();
  const reactions: string[] = [];

  function feed(input: Input): void {
    const result = step(state, input, { monotonic: now, wall: 100_000 + now });
    state = result.state;
    for (const effect of result.effects) {
      const words = describe(effect);
      if (words) reactions.push(words);
      const answer = perform(effect);
      if (answer) feed(answer);
    }
  }

  /** Performs an effect in place of the driver. Returns the input that answers it, if any. */
  function perform(effect: Effect): Input | undefined {
    switch (effect.kind) {
      case "cast":
        return { kind: "vote", from: self, vote: { ...effect.ballot, signer: self, signature: new Uint8Array(96) } };
      case "propose": {
        const header = { ...effect.header, bodyHash: hashOf(effect.body), reveal: undefined };
        const own: Block = { hash: hashOf(header), header, body: effect.body };
        blocks.set(`own-${header.view}`, own);
        return { kind: "proposal", from: self, proposal: asVerified(proposal(own)) };
      }
      case "assemble":
        return { kind: "assembled", certificate: asVerified(signedBy(effect.ballot, effect.votes)) };
      case "extend": {
        const signers = [...effect.certificate.signers, ...effect.votes.map(({ signer }) => signer)];
        signers.sort((x, y) => x - y);
        return { kind: "assembled", certificate: asVerified({ ...effect.certificate, signers }) };
      }
      case "verify-certificate":
        return { kind: "certificate-verified", certificate: asVerified(effect.certificate) };
      case "verify-activity":
        return { kind: "activity-verified", vote: asVerified(effect.vote) };
      case "verify-vote":
        return { kind: "vote-verified", vote: asVerified(effect.vote) };
      case "set-timer":
        timers.set(effect.timer, { at: now + effect.milliseconds, view: effect.view });
        return undefined;
      case "clear-timer":
        timers.delete(effect.timer);
        return undefined;
      default:
        return undefined;
    }
  }

  function describe(effect: Effect): string | undefined {
    switch (effect.kind) {
      case "cast": {
        const { kind, view: at, block: of } = effect.ballot;
        const what = of === zeroDigest ? `view ${at}` : blockName(of);
        return `signs ${kind} of ${what}${effect.reason ? `: ${effect.reason}` : ""}`;
      }
      case "propose": {
        const { view: at, parent, closing, height: on } = effect.header;
        const content = effect.body.batches.map(({ digest: of }) => batchName(of)).join(", ") || "nothing";
        return `proposes own-${at} on ${blockName(parent)}, height ${on}, with ${content}${closing ? ", closing" : ""}`;
      }
      case "broadcast":
        return effect.message.kind === "certificate"
          ? `hands on the ${certificateName(effect.message.certificate)}`
          : `says its ${effect.message.kind} again`;
      case "fetch-batches":
        return `asks ${effect.from.map(nameOf).join(", ")} for ${effect.batches.map((of) => batchName(of.digest)).join(", ")}`;
      case "fetch-blocks":
        return `asks ${effect.from.map(nameOf).join(", ")} for the blocks up to ${blockName(effect.tip)}`;
      case "fetch-views":
        return `asks ${nameOf(effect.from)} how the views between ${effect.above} and ${effect.below} ended`;
      case "commit":
        return `${blockName(effect.block.hash)} is final`;
      case "settle":
        return `everything up to height ${effect.height} is settled`;
      case "report-evidence":
        return `has proof against ${nameOf(effect.offender)}: ${effect.evidence.kind}`;
      case "quarantine":
        return `signs nothing more: its state at height ${effect.height} is not the quorum's`;
      case "observe":
        if (effect.event.kind === "entered-view")
          return `is in view ${effect.event.view}, led by ${nameOf(effect.event.leader)}`;
        return effect.event.kind === "ignored" ? `ignores it: ${effect.event.reason}` : undefined;
      default:
        return undefined;
    }
  }

  const nameIn = <T>(names: ReadonlyMap<string, T>, is: (each: T) => boolean) =>
    [...names].find(([, each]) => is(each))?.[0];
  const blockName = (hash: Digest) =>
    hash === config.anchor.hash ? "the anchor" : (nameIn(blocks, (each) => each.hash === hash) ?? "an unknown block");
  const batchName = (hash: Digest) => nameIn(batches, (each) => each.digest === hash) ?? "an unknown batch";
  const certificateName = ({ kind, view: at, block: of }: Certificate) =>
    `${certificateNames[kind as keyof typeof certificateNames]} of ${of === zeroDigest ? `view ${at}` : blockName(of)}`;

  function batchOf(name: string): BatchReference {
    // A name may end with the number of payments.
    const payments = Number(/\d+$/.exec(name)?.[0] ?? 1);
    const known = batches.get(name) ?? { digest: hashOf(name), payments, bytes: 300, zone: "" };
    batches.set(name, known);
    return known;
  }

  function blockOf(name: string): Block {
    const known = blocks.get(name);
    if (!known) throw new Error(`no block is called ${name}`);
    return known;
  }

  function buildBlock(name: string, at: number, parentName: string | undefined, content: string | undefined): Block {
    const parent = parentName === undefined ? undefined : blockOf(parentName);
    const made = block(at, {
      body: { batches: (content ?? "").split(", ").filter(Boolean).map(batchOf) },
      time: 100_000 + 20 * at + name.length,
      ...(parent && { height: height(parent.header.height + 1), parentView: parent.header.view, parent: parent.hash }),
    });
    blocks.set(name, made);
    return made;
  }

  /** Returns the view's number and the block that the words name. */
  function parseSubject(words: string): readonly [View, Block | undefined] {
    const number = /^view (\d+)$/.exec(words)?.[1];
    if (number !== undefined) return [view(Number(number)), undefined];
    const of = blockOf(words);
    return [of.header.view, of];
  }

  const inputs: readonly (readonly [RegExp, (...words: string[]) => void])[] = [
    [/^it starts$/, () => feed({ kind: "start" })],
    [/^(\d+) ms pass$/, (ms) => advanceTime(Number(ms))],
    [/^it holds (\w+)$/, (name = "") => feed({ kind: "batch-held", batch: batchOf(name), creator: undefined })],
    [
      /^([abd]) proposes (\w+) in view (\d+)(?: on ([\w-]+))?(?: with (.+))?$/,
      (from = "", name = "", at = "", parent, content) =>
        feed({
          kind: "proposal",
          from: seatOf(from),
          proposal: asVerified(proposal(buildBlock(name, Number(at), parent, content))),
        }),
    ],
    [
      /^([abd]) signs (notarize|nullify|finalize) of (.+)$/,
      (from = "", kind = "", what = "") => {
        const [at, of] = parseSubject(what);
        feed({ kind: "vote", from: seatOf(from), vote: vote(kind as VoteKind, at, seatOf(from), of) });
      },
    ],
    [
      /^([abd]) hands on the (notarization|nullification|finalization) of (.+)$/,
      (from = "", name = "", what = "") => {
        const kind = Object.entries(certificateNames).find(([, each]) => each === name)?.[0] as VoteKind;
        const [at, of] = parseSubject(what);
        feed({ kind: "certificate", from: seatOf(from), certificate: certificate(kind, at, of) });
      },
    ],
    [
      /^([abd]) holds (\w+)$/,
      (holder = "", name = "") =>
        feed({ kind: "batch-hinted", digest: batchOf(name).digest, holders: [seatOf(holder)] }),
    ],
    [/^a block costs it (\d+) ms$/, (ms) => feed({ kind: "block-cost", milliseconds: Number(ms) })],
    [/^([abd]) is gone$/, (name = "") => feed({ kind: "presence", seat: seatOf(name), gone: true })],
  ];

  /** Advances time and fires timers in order. */
  function advanceTime(ms: number): void {
    const end = now + ms;
    for (;;) {
      const [next] = [...timers].filter(([, { at }]) => at <= end).sort(([, a], [, b]) => a.at - b.at);
      if (!next) break;
      const [timer, { at, view: of }] = next;
      timers.delete(timer);
      now = Math.max(now, at);
      feed({ kind: "timer", timer, view: of });
    }
    now = end;
  }

  return (line) => {
    reactions.length = 0;
    for (const [pattern, run] of inputs) {
      const match = pattern.exec(line);
      if (!match) continue;
      run(...match.slice(1));
      // Repeated messages from timers are listed once.
      return reactions.length > 0 ? [...new Set(reactions)] : ["does nothing"];
    }
    throw new Error(`unknown transcript input "${line}"`);
  };
}

function signedBy(ballot: Omit<Certificate, "signers" | "signature">, votes: readonly Vote[]): Certificate {
  return { ...ballot, signers: votes.map(({ signer }) => signer).sort((x, y) => x - y), signature: new Uint8Array(96) };
}
