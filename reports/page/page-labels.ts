/** The names of hosts on the page and in the terminal: those of the report, and a word for the last reader. */
import type { HostLabels } from '../host-labels.ts'

export const FINAL_READER = 'final-reader'

export const pageLabels = (labels: HostLabels | undefined): HostLabels => ({
  hosts: { ...labels?.hosts, 'client-drain': { label: FINAL_READER } },
  verbatim: labels?.verbatim ?? [],
})
