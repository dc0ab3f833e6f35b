/** Lists the first few of some names, and counts the rest. */

const MAX_NAMES = 6

export function shortList(all: readonly string[], most = MAX_NAMES): string {
  const names = [...new Set(all)]
  if (names.length <= most) return names.join(', ')
  return `${names.slice(0, most - 1).join(', ')} and ${names.length - most + 1} more`
}
