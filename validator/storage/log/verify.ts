/** Verifies a segment of a running log. Its length is known, so nothing in it can count as torn. */
import { crc32 } from "node:zlib";
import type { DiskFile } from "../disk-interface.ts";
import { type ScrubbedFile, sliceBytes } from "../scrubber.ts";
import { StorageFaultError } from "../storage-errors.ts";
import { checkGroups, encodeSegmentHeader, type GroupCheck, segmentHeaderBytes } from "./framing.ts";
import type { Segment } from "./scan.ts";

export const scrubbedSegment = (segment: Segment): ScrubbedFile => ({
  path: segment.path,
  isNeeded: () => !segment.dropped,
  verify: (file) => verifySegment(file, segment),
});

/**
 * What was found in each slice of a segment, by its range and checksum. An idle chain's log has only tiny records, and
 * one checksum for all of them takes a fraction of the time.
 */
const checkedSlices = new WeakMap<Segment, Map<string, GroupCheck>>();

/** Reads the groups that were durable when it began. */
async function* verifySegment(file: DiskFile, segment: Segment): AsyncGenerator<number> {
  const { path, header, length } = segment;
  const known = checkedSlices.get(segment) ?? new Map<string, GroupCheck>();
  checkedSlices.set(segment, known);
  const corrupt = (offset: number, message: string) =>
    new StorageFaultError({ kind: "corrupt", path, offset, message });
  if (Buffer.compare(await file.read(0, segmentHeaderBytes), encodeSegmentHeader(header)) !== 0)
    throw corrupt(0, "the segment's header has changed");
  let offset = segmentHeaderBytes;
  let { sequence } = header;
  let nextGroupBytes = 0;
  while (offset < length) {
    if (offset + nextGroupBytes > length) throw corrupt(offset, "a group is longer than its segment");
    const wanted = Math.min(Math.max(sliceBytes, nextGroupBytes), length - offset);
    const bytes = await file.read(offset, wanted);
    if (bytes.length < wanted) throw corrupt(offset + bytes.length, `the segment is cut: it had ${length} bytes`);
    const slice = `${offset} ${wanted} ${crc32(bytes)}`;
    const checked = known.get(slice) ?? checkGroups(bytes, offset, header.salt, sequence);
    if (checked.kind === "damaged") throw corrupt(checked.offset, checked.message);
    // The last slice may still grow.
    if (offset + wanted < length) known.set(slice, checked);
    ({ offset, sequence, nextGroupBytes } = checked);
    yield wanted;
  }
}
