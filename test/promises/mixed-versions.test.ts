import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { connect, op, prefix } from '../../src/client/index.ts'
import { freePorts } from '../../src/os/index.ts'
import { MAIN, startProgram, temporaryDir } from '../cluster/processes.ts'

const OLD = '.cache/bin/keelson-242210b0'
const skip = !existsSync(OLD) && 'it needs `.ci/tools releases`'

t.test(
  'a transaction that 0.4.0 refuses has one outcome during an upgrade',
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    const urls = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`)
    const start = (main: string, at: number) =>
      startProgram(t, process.execPath, [
        main,
        'server',
        `--name=m${at}`,
        `--data-dir=${join(dir, `m${at}`)}`,
        `--initial-cluster=m0=${urls[2]},m1=${urls[3]}`,
        `--listen-client-urls=${urls[at]}`,
        `--advertise-client-urls=${urls[at]}`,
        `--listen-peer-urls=${urls[at + 2]}`,
        `--initial-advertise-peer-urls=${urls[at + 2]}`,
        '--max-txn-ops=1000',
      ])
    const clientAt = (at: number) => {
      const client = connect({ endpoints: urls.slice(at, at + 1), timeoutMs: 60_000 })
      t.teardown(() => client.close())
      return client
    }
    const old = start(OLD, 1)
    await start(MAIN, 0).says('ready to serve')
    const client = clientAt(0)
    await client
      .txn()
      .then(...Array.from({ length: 1000 }, (_, n) => op.put(`k/${n}`, '')))
      .commit()
    const reads = Array.from({ length: 101 }, () => op.get(prefix('k/')))
    const wide = () =>
      client
        .txn()
        .then(...reads, op.put('wide', ''))
        .commit()
    const versions = () =>
      Promise.all([0, 1].map(async (at) => (await clientAt(at).get('wide'))?.version))

    await t.rejects(wide(), /too many operations/)
    t.strictSame(await versions(), [undefined, undefined])
    await old.end('SIGKILL')
    await start(MAIN, 1).says('ready to serve')
    await wide()
    t.strictSame(await versions(), [1, 1], 'and is served once all members are upgraded')
  },
)
