/** Reads records by their places. A segment that is dropped meanwhile stays open until its readers are done. */
import type { Disk } from "../disk-interface.ts";
import { asStorageFault, corruptionOf, type StorageFault, StorageFaultError } from "../storage-errors.ts";
import { checkRecord, recordSpan } from "./framing.ts";
import type { Segment } from "./scan.ts";
import type { Location } from "./writer.ts";

interface Source {
  readonly disk: Disk;
  readonly segments: ReadonlyMap<number, Segment>;
  /** Awaited before a read rejects with the damage, which may end the process. */
  readonly reportDamage: (fault: StorageFault) => Promise<void>;
}

type Wanted = readonly { readonly location: Location; readonly kind: number }[];

/** Maximum size of one read of adjacent records, unless a single record is larger. */
const maxReadBytes = 4 << 20;

/** Returns the payloads of the records. Adjacent records of one segment take one read. */
export async function readAll(source: Source, records: Wanted): Promise<readonly Uint8Array[]> {
  const payloads: Uint8Array[] = [];
  while (payloads.length < records.length) {
    const { segment, offset } = records[payloads.length]!.location;
    let end = offset;
    let count = 0;
    for (const { location } of records.slice(payloads.length)) {
      if (location.segment !== segment || location.offset !== end) break;
      end += recordSpan(location.length);
      count += 1;
      if (end - offset >= maxReadBytes) break;
    }
    payloads.push(
      ...(await readRecords(source, records.slice(payloads.length, payloads.length + count), end - offset)),
    );
  }
  return payloads;
}

/** Reads adjacent records of one segment, `span` bytes in all. */
async function readRecords(
  { disk, segments, reportDamage }: Source,
  records: Wanted,
  span: number,
): Promise<Uint8Array[]> {
  const start = records[0]!.location;
  const segment = segments.get(start.segment);
  if (segment === undefined) throw new Error(`segment ${start.segment} was dropped`);
  segment.readers++;
  try {
    segment.file ??= disk.open(segment.path, { create: false });
    const file = await segment.file;
    const bytes = await file.read(start.offset, span);
    return records.map(({ location, kind }) => {
      const record = bytes.subarray(location.offset - start.offset);
      const payload = checkRecord(record, location.offset, segment.header.salt, kind);
      if (payload !== undefined) return payload;
      const message = "a record no longer matches its checksum";
      throw new StorageFaultError({ kind: "corrupt", path: segment.path, offset: location.offset, message });
    });
  } catch (error) {
    const damage = corruptionOf(error);
    if (damage) await reportDamage(damage);
    throw asStorageFault(error, segment.path);
  } finally {
    segment.readers--;
    if (segment.dropped && segment.readers === 0) await closeSegment(segment);
  }
}

export async function closeSegment(segment: Segment): Promise<void> {
  const file = segment.file;
  segment.file = undefined;
  if (file !== undefined) await (await file).close();
}
