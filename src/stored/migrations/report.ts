/**
 * The first versions wrote a `report.json` without key events, without the faults that fired or were removed, and
 * without the verdict that its test expects.
 */
import type { DiagramSection, KeyEvent, ReportModel } from '../../../reports/report-model.ts'

export function migratedReport(stored: ReportModel): ReportModel {
  const { story, reproduce, verdict, diagram, keyEvents = marksAsEvents(diagram), firedFaults = [] } = stored
  return {
    ...stored,
    keyEvents,
    firedFaults,
    reproduce: { ...reproduce, expect: reproduce.expect ?? verdict.anomaly },
    story: { ...story, removed: story.removed ?? [] },
  }
}

const marksAsEvents = ({ marks }: DiagramSection): KeyEvent[] =>
  marks.toSorted((a, b) => a.time - b.time).map(({ time, host, text }) => ({ time, host, text, isInStory: false }))
