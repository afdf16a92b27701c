// A cluster of three machines with databases under load, and a user who follows
// docs/cluster/disasters.md.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { errorText, quote } from '../../../src/base/index.ts'
import { keyOf, type ObjectName } from '../../../src/kube/api/objects/resource.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import {
  NODE_FLAGS,
  ChaosMachineCluster,
  type ChaosMachineClusterSpec,
} from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { postgresImage } from '../addons/volumes/postgres-image.ts'
import { Database, type Load } from '../machines/volumes/database.ts'
import { eventually } from '../../harness/until.ts'
import { MAIN } from '../../harness/processes.ts'

export const CLAIM_SIZE = '512Mi'

const DISK_BYTES = 2 ** 33
/** Transactions of pgbench a second, which keep the indexes changing. */
const RATE = 10

type Variables = Readonly<Record<string, string>>

/** Runs a block of commands on a machine, and resolves with their output. */
type Step = (host: ChaosHost, variables?: Variables) => Promise<string>

/** A database, its claim as `NAMESPACE/NAME`, and its clients. */
export interface Subject {
  readonly database: Database
  readonly claim: string
  readonly load: Load
}

/** The blocks of commands of a section of the page. */
function blocksOf(heading: string): readonly string[] {
  const sections = readFileSync('docs/cluster/disasters.md', 'utf8').split(/^## /m)
  const text = sections.find((one) => one.startsWith(`${heading}\n`)) ?? ''
  return [...text.matchAll(/^```sh\n([^]*?)^```/gm)].map(([, block = '']) => block)
}

export class Drill {
  readonly site: ChaosMachineCluster
  readonly client: KubeClient
  readonly #t: Test
  readonly #variables: Variables
  readonly #loads: Load[] = []

  private constructor(t: Test, site: ChaosMachineCluster, client: KubeClient) {
    this.#t = t
    this.site = site
    this.client = client
    const PASSWORD_FILE = join(site.sharedDir, 'password')
    this.#variables = { PLACE: join(site.sharedDir, 'backups'), PASSWORD_FILE }
    writeFileSync(PASSWORD_FILE, 'correct horse\n')
  }

  /** Without `given` images, the registry has that of PostgreSQL. */
  static async start(t: Test, given?: ChaosMachineClusterSpec['images']): Promise<Drill> {
    const site = await ChaosMachineCluster.open()
    let drill: Drill | undefined
    t.teardown(async () => {
      if (drill) await Promise.all(drill.#loads.map((load) => load.stop()))
      await site.close()
    })
    const images = given ?? [await postgresImage()]
    await site.install({ machines: 3, preloads: [], diskBytes: DISK_BYTES, images, tell() {} })
    return (drill = new Drill(t, site, await site.api()))
  }

  /** A machine that is on, other than these. */
  hostBut(...others: readonly ChaosHost[]): ChaosHost {
    return this.site.hosts.find((one) => one.isOn && !others.includes(one)) as ChaosHost
  }

  /** A machine without Keelson, whose config file has what this site's nodes need. */
  async newHost(): Promise<ChaosHost> {
    const host = await ChaosHost.start(this.site.lan, this.site.hosts.length + 1, [], DISK_BYTES)
    this.site.hosts.push(host)
    const keys = NODE_FLAGS.map((flag) => flag.replace(/^--(.*?)=(.*)/, '$1: "$2"'))
    await host.shell('mkdir /etc/keelson; printf "%s\\n" "$@" >/etc/keelson/config.yaml', ...keys)
    return host
  }

  /** Starts a database, whose clients write until the drill's verdict. */
  async addDatabase(name: string, storageClassName: string): Promise<Subject> {
    const database = new Database(this.site, this.client, name)
    await database.start(storageClassName, CLAIM_SIZE, 1)
    if (storageClassName === 'replicated') await database.standby()
    const subject = this.withNewLoad({ database, claim: `${name}/${database.claimAt.name}` })
    await subject.load.answers()
    return subject
  }

  /** The same database with other clients, whose rows alone are judged. */
  withNewLoad({ database, claim }: Omit<Subject, 'load'>): Subject {
    const load = database.load(RATE)
    this.#loads.push(load)
    return { database, claim, load }
  }

  /** The blocks of a section, each under a name. Their questions are answered with yes. */
  section<Name extends string>(heading: string, ...names: readonly Name[]): Record<Name, Step> {
    const blocks = blocksOf(heading)
    if (blocks.length !== names.length) throw new Error(`${heading} has ${blocks.length} blocks`)
    const steps = blocks.map((block, at): [Name, Step] => [
      names[at] as Name,
      (host, variables = {}) => this.#follow(host, block, variables),
    ])
    return Object.fromEntries(steps) as Record<Name, Step>
  }

  async #follow(host: ChaosHost, block: string, variables: Variables): Promise<string> {
    const program = `#!/bin/sh\nexec ${quote(process.execPath, MAIN)} "$@"\n`
    writeFileSync(join(host.machine.dir, 'bin/keelson'), program, { mode: 0o755 })
    const all = Object.entries({ ...this.#variables, ...variables })
    const prelude = all.map(([name, value]) => `${name}=${quote(value)}`).join('\n')
    const run = (line: string): Promise<string> => {
      const script = `${prelude}\nset -u\nsaid=$(${line} 2>&1) || { echo "$said" >&2; exit 1; }`
      return host.shell(`${script}\necho "$said"`)
    }
    const outputs: string[] = []
    for (const line of block.trim().split('\n')) {
      const output = await run(line).catch((error: unknown) => {
        if (!errorText(error).includes('pass --yes')) throw error
        return run(`${line} --yes`)
      })
      this.#t.comment(`${host.name}$ ${line}\n${output}`)
      outputs.push(output)
    }
    return outputs.join('\n')
  }

  async prepare(): Promise<void> {
    await this.section('Prepare', 'all').all(this.hostBut())
  }

  /** The instant up to which `status` says that a claim's writes are in a backup. */
  async savedUntil({ claim }: Subject): Promise<number> {
    const { claims } = JSON.parse(await this.hostBut().keelson(['status', '--output=json']))
    return claims.find((one: ObjectName) => keyOf(one) === claim).savedAt
  }

  /** Checks that the database is intact, and has each row that it acknowledged before `time`. */
  async judge({ database, load }: Subject, time: number): Promise<void> {
    await load.answers()
    await load.stop()
    const lost = await eventually('pg_amcheck passes', () => database.lostOf(load.marks))
    const promised = load.marks.filter(({ answeredAt }) => answeredAt < time)
    const counts = `${promised.length} promised and ${lost.length} lost of ${load.marks.length}`
    this.#t.ok(promised.length > 0, `${database.name} passes amcheck; rows: ${counts}`)
    this.#t.strictSame(
      lost.filter((mark) => promised.includes(mark)),
      [],
      `${database.name} has all promised rows`,
    )
  }
}
