/**
 * A map that evicts its oldest entries while their sizes add up to more than `capacity`, at constant cost for each. The
 * last one stays, however large it is. Without `sizeOf` each entry counts as 1.
 */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  private readonly capacity: number;
  private readonly sizeOf: (value: Value) => number;
  private total = 0;
  /**
   * One iterator finds the oldest entries, because a new one would pass over the slots of all dropped ones. It keeps
   * every table that the map has had since its last step, so it ends when an entry is deleted.
   */
  private order: Iterator<Key, undefined> | undefined;

  constructor(capacity: number, sizeOf: (value: Value) => number = () => 1) {
    super();
    this.capacity = capacity;
    this.sizeOf = sizeOf;
  }

  override set(key: Key, value: Value): this {
    this.total += this.sizeOf(value) - this.sizeAt(key);
    super.set(key, value);
    while (this.total > this.capacity && this.size > 1) {
      this.order ??= this.keys();
      this.drop(this.order.next().value as Key);
    }
    return this;
  }

  override delete(key: Key): boolean {
    if (this.has(key)) this.order = undefined;
    return this.drop(key);
  }

  private drop(key: Key): boolean {
    this.total -= this.sizeAt(key);
    return super.delete(key);
  }

  private sizeAt(key: Key): number {
    const value = this.get(key);
    return value === undefined ? 0 : this.sizeOf(value);
  }
}
