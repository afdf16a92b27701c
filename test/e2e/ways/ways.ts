// Each way to start a store, with a small quota, a backup place, and otherwise its defaults.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Test } from 'tap'
import { flagsOf } from '../../../src/base/settings/setting.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { MAIN, startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import { addressFlags, freeAddress } from '../../harness/store/address.ts'
import { tlsFlags } from '../../harness/store/mutual-tls.ts'
import { startUp } from '../../harness/up.ts'
import { Host } from '../embed/host.ts'

export const QUOTA = 4_000_000
const USER_PROGRAM = fileURLToPath(new URL('./user-program.ts', import.meta.url))
const MACHINE = '/var/lib/keelson/machine'

/** A store of one member. */
export interface StartedStore {
  readonly endpoint: string
  readonly place: string
  /** Runs a script where the store is, in which `keelson` and `user` are aimed at it. */
  shell(script: string): Promise<string>
}

function backupsTo(place: string) {
  return { 'backup-to': [place], 'backup-schedule': ['4s'], 'backup-keep': ['1'] }
}

interface Aim {
  readonly endpoint: string
  readonly statusFlags: string
  /** The CA, and a certificate with its key. */
  readonly tls?: readonly [string, string]
  /** Where a second member can live. */
  readonly second: { readonly dir: string; readonly url: string; readonly peer: string }
}

function commands({ endpoint, statusFlags, tls, second: { dir, url, peer } }: Aim): string {
  const node = process.execPath
  const [ca = '', pem = ''] = tls ?? []
  const login = tls ? `--cacert=${ca} --cert=${pem} --key=${pem}` : ''
  const served = tls ? tlsFlags({ ca, cert: pem, key: pem }).join(' ') : ''
  return `keelson() { ${node} ${MAIN} "$@" --endpoints=${endpoint} ${login}; }
    status() { ${node} ${MAIN} status ${statusFlags} "$@"; }
    user() { ${node} ${USER_PROGRAM} $1 ${endpoint} \${2:-0} ${ca} ${pem}; }
    start_second_member() {
      eval "$(keelson member add second --peer-urls=${peer} | sed -n 's/^ETCD_/export &/p')"
      ${node} ${MAIN} server --data-dir=${dir} --listen-peer-urls=${peer} ${served} \\
        --listen-client-urls=${url} --advertise-client-urls=${url} </dev/null >/dev/null 2>&1 &
      echo $!
    }\n`
}

async function onThisHost(t: Test, endpoint: string, place: string, statusFlags?: string) {
  const second = { ...(await freeAddress()), dir: temporaryDir(t) }
  const aim = { endpoint, statusFlags: statusFlags ?? `--endpoints=${endpoint}`, second }
  const shell = async (script: string) => {
    const all = commands(aim) + script
    const program = startProgram(t, 'sh', ['-ec', all])
    if ((await program.exited).code !== 0) throw new Error(`${script}: ${program.stderr}`)
    return program.stdout.trim()
  }
  return { endpoint, place, shell }
}

async function server(t: Test, flags: readonly string[] = [], variables = {}) {
  const dir = temporaryDir(t)
  const address = await freeAddress()
  const place = join(dir, 'place')
  const own = [...flagsOf(backupsTo(place)), `--quota-backend-bytes=${QUOTA}`]
  const args = ['server', ...flags, ...addressFlags(join(dir, 'data'), address), ...own]
  startKeelson(t, args, { env: { ...process.env, ...variables } })
  return onThisHost(t, address.url, place)
}

function shipped(file: string): string {
  const text = readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
  return text.replaceAll(/^#.*/gm, '')
}

function variablesIn(file: string): Record<string, string> {
  return Object.fromEntries([...shipped(file).matchAll(/(ETCD_\w+)=(\S+)/g)].map((m) => m.slice(1)))
}

/** The settings that the shipped files name, apart from where a member lives. */
export const SHIPPED = {
  unit: variablesIn('cluster-scripts/keelson.service'),
  image: variablesIn('cluster-scripts/Dockerfile'),
  example: (shipped('examples/store.yaml').match(/(?<=- )--\S+/g) ?? []).filter(
    (flag) => !/^--(name|data-dir|initial-cluster|.*-urls)=/.test(flag),
  ),
}

export const WAYS = {
  server: (t) => server(t),
  unit: (t) => server(t, [], SHIPPED.unit),
  image: (t) => server(t, [], SHIPPED.image),
  example: (t) => server(t, SHIPPED.example),

  async up(t) {
    const dir = temporaryDir(t)
    const place = join(dir, 'place')
    const flags = ['--members=1', '--no-objects', '--no-console', ...flagsOf(backupsTo(place))]
    const env = { ...process.env, ETCD_QUOTA_BACKEND_BYTES: String(QUOTA) }
    const { endpoints } = await startUp(t, join(dir, 'data'), flags, { env })
    return onThisHost(t, endpoints[0] ?? '', place, `--data-dir=${dir}/data`)
  },

  async embed(t) {
    const dir = temporaryDir(t)
    const place = join(dir, 'place')
    const { url, peer } = await freeAddress()
    const flags = { ...backupsTo(place), 'quota-backend-bytes': QUOTA }
    const options = { dataDir: join(dir, 'data'), clientUrl: url, peerUrl: peer, flags }
    await new Host(t, options).ask('start')
    return onThisHost(t, url, place)
  },

  async init(t) {
    const host = await (await startHosts(t))('first')
    const place = '/var/lib/place'
    const quota = `--server-flag=--quota-backend-bytes=${QUOTA}`
    await host.keelson(
      'init',
      '--install',
      ...NODE_FLAGS,
      quota,
      '--backup-keys',
      ...flagsOf(backupsTo(place)),
    )
    const { members } = JSON.parse(await host.keelsonOutput('status', '--output=json'))
    const { endpoint } = members[0]
    const tls = [`${MACHINE}/keys/store/ca.crt`, `${MACHINE}/store.pem`] as const
    const [url, peer] = [3379, 3380].map((port) => endpoint.replace(/\d+$/, port))
    const second = { dir: '/var/lib/second', url, peer }
    const shell = (script: string) =>
      host.shell(
        `PATH=${host.bin}:$PATH\n${commands({ endpoint, statusFlags: '', tls, second })}${script}`,
      )
    return { endpoint, place, shell }
  },
} satisfies Record<string, (t: Test) => Promise<StartedStore>>
