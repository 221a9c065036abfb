/** Checks the order and number of the children of each open element against its schema. */
import type { Element } from "../schema-element-tree.ts";

/** A misplaced child and what is wrong. The child at fault may be an earlier one, which came too soon. */
interface Misplaced {
  readonly name: string;
  readonly message: string;
}

/** State by the depth of the parent. This is a class because it is called for each element of a file. */
export class ChildOrderChecker {
  /** Position of the last child in the schema's order; -1 before the first. */
  private readonly last: number[] = [];
  /** How many times in a row that child came. */
  private readonly times: number[] = [];
  /** A required child that was skipped: it is missing, or out of order if it comes later. -1 when there is none. */
  private readonly skipped: number[] = [];
  /** The child that came instead of the skipped one. */
  private readonly early: number[] = [];

  open(depth: number): void {
    this.last[depth] = -1;
    this.skipped[depth] = -1;
  }

  /** Checks the next child of a parent. */
  checkChild({ content }: Element, { name, order, maxOccurs }: Element, depth: number): Misplaced | undefined {
    const last = this.last[depth]!;
    if (order === last) {
      this.times[depth]! += 1;
      return this.times[depth]! > maxOccurs ? { name, message: "the element is given too often" } : undefined;
    }
    if (content.isChoice && last !== -1) return { name, message: "the element is given beside its alternative" };
    if (order < last) {
      const early = this.skipped[depth] === -1 ? undefined : content.inOrder[this.early[depth]!];
      if (this.skipped[depth] === order) this.skipped[depth] = -1;
      return { name: early?.name ?? name, message: "the element is out of order" };
    }
    const required = content.required[last + 1]!;
    if (required < order && !content.isChoice && this.skipped[depth] === -1) {
      this.skipped[depth] = required;
      this.early[depth] = order;
    }
    this.last[depth] = order;
    this.times[depth] = 1;
    return undefined;
  }

  /** True if the parent's newest child has the same name as the one before. */
  isRepeated(depth: number): boolean {
    return this.times[depth]! > 1;
  }

  /** Checks an element of another namespace, of which one is allowed; false for any further one. */
  checkForeignChild(depth: number): boolean {
    const isFirst = this.last[depth] === -1;
    this.last[depth] = 0;
    return isFirst;
  }

  /** Returns the name of a required child that the parent lacks at its end. */
  missing({ content }: Element, depth: number): string | undefined {
    if (content.isOpen) return this.last[depth] === -1 ? "*" : undefined;
    const skipped = this.skipped[depth]!;
    return content.inOrder[skipped === -1 ? content.required[this.last[depth]! + 1]! : skipped]?.name;
  }
}
