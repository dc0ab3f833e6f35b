/** The names of hosts on the page: those of the report, and a reader's word for the client that reads at the end. */
import type { HostLabels } from '../host-labels.ts'

export const FINAL_READER = 'final-reader'

export const pageLabels = (labels: HostLabels | undefined): HostLabels => ({
  hosts: { ...labels?.hosts, 'client-drain': { label: FINAL_READER } },
  verbatim: labels?.verbatim ?? [],
})
