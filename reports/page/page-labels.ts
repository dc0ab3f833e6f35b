/** Extends a report's host labels with a label for the client that reads all partitions at the end of a trial. */
import type { HostLabels } from '../host-labels.ts'

export const FINAL_READER = 'final-reader'

export const pageLabels = (labels: HostLabels | undefined): HostLabels => ({
  ...labels,
  hosts: { ...labels?.hosts, 'client-drain': { label: FINAL_READER } },
  verbatim: labels?.verbatim ?? [],
})
