import { crc32 } from "node:zlib";

/** A panel's id follows from its title, so that links to it outlive the addition of other panels. */
export const panelId = (title: string): number => 1 + (crc32(title) % 1_000_000);
