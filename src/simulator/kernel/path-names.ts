/** Splits paths on simulated disks. The results are cached, because servers use the same few paths again and again. */
const KEPT_PATHS = 4_096
const kept = new Map<string, readonly string[]>()

/** The directories of a path, and last its own name. */
export function namesIn(path: string): readonly string[] {
  let names = kept.get(path)
  if (names === undefined) {
    if (kept.size >= KEPT_PATHS) kept.clear()
    kept.set(path, (names = path.split('/')))
  }
  return names
}
