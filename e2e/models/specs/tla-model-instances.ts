/** Small model instances that TLC can explore exhaustively, and the TLA+ module `World` that describes one. */

export interface Header {
  readonly epoch: number;
  readonly view: number;
  /** Number of the parent; 0 for the first epoch's anchor. */
  readonly parent: number;
  readonly height: number;
  readonly closing: boolean;
}

export interface ModelInstance {
  readonly correct: readonly string[];
  readonly faulty: readonly string[];
  /** Members' power by epoch. A member without power in an epoch does not belong to it. */
  readonly powers: readonly Readonly<Record<string, number>>[];
  readonly quorums: readonly number[];
  /** Number of views, by epoch. */
  readonly views: readonly number[];
  /** Blocks are numbered from 1. */
  readonly headers: readonly Header[];
}

/** The blocks that a view's leader may propose on each parent. More than one means that the leader equivocates. */
type ViewProposals = readonly ("block" | "rival" | "closing")[];

/** Returns every block that leaders could build from these proposals, by epoch and view. */
export function enumerateBlocks(epochs: readonly (readonly ViewProposals[])[]): readonly Header[] {
  const headers: Header[] = [];
  const header = (block: number) => headers[block - 1];
  for (const [at, turns] of epochs.entries()) {
    const epoch = at + 1;
    const isAnchor = (block: number) =>
      header(block)?.epoch === epoch - 1 && !!header(block)?.closing && !isCarrier(block);
    const isCarrier = (block: number) => {
      const own = header(block);
      const parent = header(own?.parent ?? 0);
      return !!own?.closing && !!parent?.closing && parent.epoch === own.epoch;
    };
    const numbers = () => headers.map((_, index) => index + 1);
    const anchors = epoch === 1 ? [0] : numbers().filter(isAnchor);
    for (const [before, payloads] of turns.entries()) {
      const parents = [...anchors, ...numbers().filter((block) => header(block)?.epoch === epoch)];
      for (const parent of parents)
        for (const payload of payloads) {
          const closing = payload === "closing";
          const behind = header(parent)?.epoch === epoch && header(parent)?.closing;
          const height = (header(parent)?.height ?? 0) + (behind && closing ? 0 : 1);
          headers.push({ epoch, view: before + 1, parent, height, closing });
        }
    }
  }
  return headers;
}

/** Groups members with the same power in every epoch, which TLC may exchange for each other. */
function groupSymmetricMembers({ correct, powers }: ModelInstance): readonly (readonly string[])[] {
  return [...Map.groupBy(correct, (member) => powers.map((epoch) => epoch[member]).join()).values()];
}

/** Returns the TLA+ module `World`. */
export function renderWorldModule(world: ModelInstance, mutant = "none"): string {
  const { correct, faulty, powers, quorums, views, headers } = world;
  const power = (epoch: Readonly<Record<string, number>>) =>
    `[m \\in Correct \\cup Faulty |-> CASE ${Object.entries(epoch)
      .map(([member, each]) => `m = ${member} -> ${each}`)
      .join(" [] ")}]`;
  return `---- MODULE World ----
EXTENDS Integers, TLC
CONSTANTS ${[...correct, ...faulty].join(", ")}
Correct == {${correct.join(", ")}}
Faulty == {${faulty.join(", ")}}
Power == <<${powers.map(power).join(", ")}>>
Quorum == ${toTlaValue(quorums)}
Views == ${toTlaValue(views)}
Header == ${toTlaValue(headers)}
Mutant == ${toTlaValue(mutant)}
Symmetry == ${groupSymmetricMembers(world)
    .map((members) => `Permutations({${members.join(", ")}})`)
    .join(" \\cup ")}
====
`;
}

/** Returns the members as model values for TLC's configuration. */
export function renderMemberConstants({ correct, faulty }: ModelInstance): string {
  return [...correct, ...faulty].map((member) => `CONSTANT ${member} = ${member}\n`).join("");
}

/** Returns a value in TLC's syntax, which has integers up to 2^31 - 1 and no null. */
export function toTlaValue(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "boolean") return value ? "TRUE" : "FALSE";
  if (typeof value === "number" && Number.isInteger(value) && Math.abs(value) < 2 ** 31) return String(value);
  if (Array.isArray(value)) return `<<${value.map(toTlaValue).join(", ")}>>`;
  if (typeof value === "object" && value !== null)
    return `[${Object.entries(value)
      .map(([key, each]) => `${key} |-> ${toTlaValue(each)}`)
      .join(", ")}]`;
  throw new TypeError(`TLC has no value for ${value}`);
}
