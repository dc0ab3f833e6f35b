/** Breaks text into lines for a terminal. */

/** Breaks at spaces; further lines are indented. A word that is longer than a line stays whole. */
export function wrapped(text: string, width: number, indent = 0): string[] {
  const lines: string[] = []
  let rest = text
  while (rest.length > width) {
    const before = rest.lastIndexOf(' ', width)
    const at = before > indent ? before : rest.indexOf(' ', Math.max(width, indent + 1))
    if (at < 0 || rest.slice(at).trim() === '') break
    lines.push(rest.slice(0, at).trimEnd())
    rest = ' '.repeat(indent) + rest.slice(at).trimStart()
  }
  return [...lines, rest]
}
