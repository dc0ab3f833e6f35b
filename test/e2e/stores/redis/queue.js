// Makes a job of each reading. A worker reports it, with the job's id as the key that makes a repeated call harmless.
const { Queue, Worker } = require('bullmq')
const consume = require('./consume.js')

const connection = { url: process.env.REDIS_URL }
const RETRIES = { attempts: 30, backoff: { type: 'fixed', delay: 2000 } }
const queue = new Queue('reports', { connection }).on('error', console.error)

async function report({ id, data }) {
  const request = { method: 'POST', headers: { 'idempotency-key': id }, body: JSON.stringify(data) }
  const response = await fetch('http://reports.test/readings', { ...request, signal: AbortSignal.timeout(5000) })
  if (!response.ok) throw new Error(`status ${response.status}`)
}

new Worker('reports', report, { connection, maxStalledCount: 30 }).on('error', console.error)

consume(reading => queue.add('report', reading, { jobId: `reading-${reading.readingId}`, ...RETRIES }))
