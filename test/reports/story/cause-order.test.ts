/** Tests that a story shows causes before their effects. */
import { describe, expect, it } from 'vitest'
import { tracedPlan } from '../trace/traced-plan.ts'
import { LONG } from '../../long.ts'

describe('the story of a stored plan', () => {
  it.each([
    [
      'a metadata quorum that loses an ISR change',
      'kafka-12619-raft-early-commit',
      [
        'The controller removes broker-2 from the ISR of orders-0.',
        'the removal of broker-2 from the ISR is lost.',
        'broker-2 becomes the leader of orders-0 in epoch 1, and its log lacks offset 0.',
      ],
    ],
    [
      'a truncation for a new leader',
      'kip-101-truncation-to-high-watermark',
      [
        'broker-3 becomes the leader of orders-0 in epoch 1.',
        'broker-1 truncates orders-0',
        'broker-1 becomes the leader',
      ],
    ],
    [
      'a coordinator that lacks a commit',
      'known-coordinator-reads-stale-watermark',
      ['commit 781738', 'broker-2 responds from __consumer_offsets-0 only up to its high watermark', 'fetch -> null'],
    ],
    [
      'a record that was accepted and delivered again',
      'known-given-up-yet-accepted',
      ['broker-3 gives up offset 0', 'The broker confirms this.', 'broker-1 becomes the leader', 'It gets offset 0'],
    ],
  ])('shows the cause before its effect for %s', LONG, async (_, plan, parts) => {
    const texts = (await tracedPlan(plan)).story.map(({ text }) => text)
    const positions = parts.map(part => texts.findIndex(text => text.includes(part)))
    expect(positions).not.toContain(-1)
    expect(positions).toEqual([...positions].sort((a, b) => a - b))
    // The last step is the failure itself.
    expect(texts.at(-1)).toMatch(/^The final read|^Process|^It gets/)
  })
})
