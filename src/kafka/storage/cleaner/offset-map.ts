/**
 * Maps each key in the dirty part of a log to its last offset, for a limited number of keys (SkimpyOffsetMap). Unlike
 * Kafka, which compares hashes of keys, the map compares the keys themselves, so its limit is a number of keys and not
 * of slots.
 */
export class OffsetMap {
  /** The map covers the dirty part of the log up to this offset, except aborted transactions; -1: nothing yet. */
  latestOffset = -1
  private readonly mostKeys: number
  private readonly offsets = new Map<string, number>()

  constructor(mostKeys: number) {
    this.mostKeys = Math.max(1, mostKeys)
  }

  /**
   * When the map is full, the cleaner stops before the next record with a key, as in Kafka
   * (Cleaner#buildOffsetMapForSegment). It does so even if the map already contains that key.
   */
  get isFull(): boolean {
    return this.offsets.size >= this.mostKeys
  }

  put(key: Uint8Array, offset: number): void {
    this.offsets.set(keyText(key), offset)
    // The map may become full within a batch. The next round must then begin after this record.
    this.updateLatestOffset(offset)
  }

  /** Returns -1 when the key is not in the map. */
  get(key: Uint8Array): number {
    return this.offsets.get(keyText(key)) ?? -1
  }

  updateLatestOffset(offset: number): void {
    if (offset > this.latestOffset) this.latestOffset = offset
  }
}

/** Converts each byte to one character, so that equal strings mean equal keys. */
export function keyText(key: Uint8Array): string {
  let text = ''
  for (const byte of key) text += String.fromCharCode(byte)
  return text
}
