/** Keeps a report that cannot be written from hiding the finding. */

/**
 * Writes a report. When writing fails, returns a line with the error instead of throwing, because the test must still
 * show the finding.
 */
export function unwritten(write: () => unknown): string {
  try {
    write()
    return ''
  } catch (error) {
    return `\n  error   ${error instanceof Error ? error.message : String(error)}`
  }
}
