import { describe, expect, it } from 'vitest'
import { describeChoice } from '../../../src/plan/shrink/describe-choice.ts'

describe('a random choice in words', () => {
  it.each([
    ['delay:client-1>broker-3:0:46', 766_000, 'the 46th Produce request from client-1 to broker-3 is 766 ms late'],
    [
      'delay:broker-3>client-1:1.response:3',
      1_500_000,
      'the 3rd Fetch response from broker-3 to client-1 is 1.5 s late',
    ],
    ['break:a>b:0:1', 1, 'the connection breaks at the 1st Produce request from a to b, which still arrives'],
    ['break:a>b:0:11', 0, 'the connection breaks at the 11th Produce request from a to b, which is lost'],
    ['break:postgres>b:125:5', 0, 'the connection breaks at the 5th data packet from postgres to b, which is lost'],
    ['lost:a>b:0:22', 1, 'the 22nd Produce request from a to b is lost with its connection, and all after it'],
    ['late:a>b:0:112', 40, 'the 112th Produce request from a to b outlives its connection and is 40 us late'],
    [
      'drop:a>b:127:2',
      1,
      'the 2nd handshake packet from a to b never gets past the blocked link, nor does what follows it',
    ],
    ['interleave:broker-1:log.flush:7', 3_200, "broker-1 is preempted for 3.2 ms at its 7th pause 'log.flush'"],
    [
      'lossy:broker-1:data/t-0/0.log:2',
      0,
      'in the 2nd power cut of broker-1, all unsynced writes to data/t-0/0.log are lost',
    ],
    [
      'lossy:broker-1:data/t-0/:1',
      3,
      'in the 1st power cut of broker-1, data/t-0/ keeps only the first 3 unsynced changes',
    ],
    ['delay:x', 5, 'choice delay:x'],
  ])('%s', (key, value, text) => {
    expect(describeChoice({ key, value })).toBe(text)
  })
})
