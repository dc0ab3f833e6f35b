/**
 * Lines of trials have no `kind`, but negative indices: first for the sweeps of real processes, and then for the earlier
 * failures that have recurred. Programs that read `--reporter jsonl` rely on that.
 */
type Kind = 'sweep' | 'replayed'

/** @param sweeps the number of sweeps that the campaign names */
export const storedIndex = (kind: Kind | undefined, index: number, sweeps = 0): number =>
  kind === undefined ? index : -1 - index - (kind === 'sweep' ? 0 : sweeps)

/** @param stored a negative index */
export function kindAndIndex(stored: number, sweeps: number): { readonly kind: Kind; readonly index: number } {
  const index = -1 - stored
  return index < sweeps ? { kind: 'sweep', index } : { kind: 'replayed', index: index - sweeps }
}
