// Enters each reading once: the entry, its mark and a total that all instances change are one transaction.
const mysql = require('mysql2/promise')
const consume = require('./consume.js')

const pool = mysql.createPool('mysql://app:secret@db/weather')

async function enter(db, { readingId, celsius }) {
  const [{ affectedRows }] = await db.execute('INSERT IGNORE INTO seen VALUES (?)', [readingId])
  if (affectedRows === 0) return
  await db.query('UPDATE totals SET count = count + 1')
  await db.execute('INSERT INTO entries (reading, celsius) VALUES (?, ?)', [readingId, celsius])
}

consume(async reading => {
  const db = await pool.getConnection()
  try {
    await db.beginTransaction()
    await enter(db, reading)
    await db.commit()
    db.release()
  } catch (error) {
    db.destroy()
    throw error
  }
})
