// Stores each reading once in a transaction, through TypeORM, Sequelize or knex.
const consume = require('./consume.js')

const URL = 'mysql://app:secret@localhost/weather'

const layers = {
  async typeorm() {
    const { DataSource, EntitySchema } = require('typeorm')
    const columns = { id: { type: 'int', primary: true }, at: { type: 'datetime', createDate: true } }
    const entities = [new EntitySchema({ name: 'readings', columns })]
    const source = await new DataSource({ type: 'mysql', url: URL, entities, synchronize: true }).initialize()
    await source.query('select * from migrated')
    return id => source.transaction(manager => manager.save('readings', { id }))
  },
  async sequelize() {
    const { Sequelize, DataTypes } = require('sequelize')
    const sequelize = new Sequelize(URL, { logging: false })
    const Reading = sequelize.define('reading', { id: { type: DataTypes.INTEGER, primaryKey: true } })
    await sequelize.sync({ alter: true })
    return id => sequelize.transaction(transaction => Reading.upsert({ id }, { transaction }))
  },
  async knex() {
    const knex = require('knex')({ client: 'mysql', connection: URL })
    return id => knex.transaction(transaction => transaction('readings').insert({ id }).onConflict().ignore())
  },
}

layers[process.env.LAYER]().then(store => consume(({ readingId }) => store(readingId)))
