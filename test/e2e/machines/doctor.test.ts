// Runs in a network namespace of its own, whose firewall and ports the test may change.
import { once } from 'node:events'
import { existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { isInOwnNetwork } from '../../harness/own-network.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const IP = '192.0.2.1'
const OWN_FIREWALL = `table inet filter {
  chain input { type filter hook input priority 0; policy drop; iif lo accept; }
  chain forward { type filter hook forward priority 0; drop; }
}`

async function doctor(t: Test, flags: readonly string[] = [], env = process.env) {
  const dir = temporaryDir(t)
  const args = ['doctor', '--output=json', `--data-dir=${dir}/machine`, `--node-ip=${IP}`, ...flags]
  const { code, out } = await keelson(t, args, { env })
  t.strictSame(readdirSync(dir), [], 'it leaves no file')
  const { findings } = JSON.parse(out) as { findings: HealthFinding[] }
  return { code, of: (name: string) => findings.filter(({ check }) => check === name) }
}

/** Starts a containerd that keeps all of its files in a directory. Resolves with its socket. */
async function startContainerd(t: Test, settings: string): Promise<string> {
  const dir = temporaryDir(t)
  const socket = join(dir, 'sock')
  const config = `version = 2\nroot = "${dir}/root"\nstate = "${dir}/state"\n${settings}
[grpc]\naddress = "${socket}"
[plugins."io.containerd.internal.v1.opt"]\npath = "${dir}/opt"\n`
  writeFileSync(join(dir, 'config.toml'), config)
  const containerd = startProgram(t, 'containerd', ['--config', join(dir, 'config.toml')])
  await containerd.says('containerd successfully booted')
  await until('its socket exists', async () => existsSync(socket))
  return socket
}

if (isInOwnNetwork(import.meta.url, [], ['ip', 'nft', 'iptables', 'containerd', 'runc'])) {
  await runProgram(['ip', '-batch', '-'], { input: `link set lo up\naddress add ${IP} dev lo\n` })

  void test('the commands that doctor suggests open a closed firewall', async (t) => {
    await runProgram(['nft', '-f', '-'], { input: OWN_FIREWALL })
    // Docker does this.
    await runProgram(['iptables', '-P', 'FORWARD', 'DROP'])
    const closed = await doctor(t, ['--strict', '--pod-network=vxlan'])
    t.equal(closed.code, 1)
    t.match(closed.of('firewall'), [
      { level: 'warning', message: 'iptables has no forward rule for 10.244.0.0/14' },
      { message: 'inet filter has no input rule' },
      { message: '6443/tcp, 2379/tcp, 2380/tcp, 10250/tcp, 4789/udp' },
      { message: 'inet filter has no forward rule' },
    ])
    for (const { remedy = '' } of closed.of('firewall')) {
      await runProgram(['sh', '-c', remedy.replace(/^run /, '').replaceAll('sudo ', '')])
    }
    const opened = await doctor(t, ['--pod-network=vxlan'])
    t.match(opened.of('firewall'), [{ level: 'ok', message: 'rules in iptables, the nftables' }])
    t.equal(opened.code, 0)
  })

  void test('doctor warns if it cannot list the firewall rules', async (t) => {
    const bin = temporaryDir(t)
    writeFileSync(join(bin, 'iptables'), '#!/bin/sh\necho locked >&2; exit 4', { mode: 0o755 })
    const { of } = await doctor(t, [], { ...process.env, PATH: `${bin}:${process.env['PATH']}` })
    t.match(of('firewall').at(-1), { level: 'warning', remedy: /iptables failed: locked/ })
  })

  void test('doctor reports why an installed containerd or nft is unusable', async (t) => {
    t.match((await doctor(t)).of('trial'), [{ level: 'ok', message: 'containerd, runc, ip, nft' }])
    const bin = temporaryDir(t)
    const refusal = '#!/bin/sh\n[ "$1" != -f ] || { echo "Error: not here" >&2; exit 1; }'
    writeFileSync(join(bin, 'nft'), refusal, { mode: 0o755 })
    const old = '#!/bin/sh\necho containerd github.com/containerd/containerd 1.5.9-0ubuntu3'
    writeFileSync(join(bin, 'containerd'), old, { mode: 0o755 })
    const env = { ...process.env, PATH: `${bin}:${process.env['PATH']}` }
    const { code, of } = await doctor(t, [], env)
    t.equal(code, 1)
    t.match(of('trial'), [
      {
        level: 'failure',
        message: 'containerd cannot be used for a node: version 1.5.9 lacks CRI v1',
      },
      { level: 'failure', message: /^The program nft cannot write .*: Error: not here$/ },
    ])
  })

  const skip = findProgram('busctl') === undefined && 'NOT TRIED: there is no busctl'
  void test('doctor fails if systemd owns cgroup v2, and no D-Bus runs', { skip }, async (t) => {
    // These files mark such a host. The new /run has no socket of a bus.
    const script = `mount -t tmpfs tmpfs /run; mkdir /run/systemd; touch /run/systemd/private
      mount -t tmpfs tmpfs /sys/fs/cgroup; touch /sys/fs/cgroup/cgroup.controllers
      unset DBUS_SYSTEM_BUS_ADDRESS; exec "$@"`
    const trialsWith = async (...flags: readonly string[]) => {
      const dir = `--data-dir=${temporaryDir(t)}/machine`
      const line = [process.execPath, MAIN, 'doctor', '--output=json', dir, `--node-ip=${IP}`]
      const apart = ['--mount', 'sh', '-ec', script, 'sh']
      const program = startProgram(t, 'unshare', [...apart, ...line, ...flags])
      await program.exited
      const { findings } = JSON.parse(program.stdout) as { findings: HealthFinding[] }
      return findings.filter(({ check }) => check === 'trial')
    }
    t.match(await trialsWith(), [
      {
        level: 'failure',
        message: /^The program busctl cannot reach systemd, .*: Failed to connect to .*bus/,
        remedy: 'install the package dbus',
      },
    ])
    t.match(await trialsWith('--no-cgroups'), [{ level: 'ok' }], 'no cgroups need no bus')
  })

  void test('doctor and init refuse a port that is taken', async (t) => {
    const server = createServer().listen(10_250, IP)
    t.teardown(() => void server.close())
    await once(server, 'listening')
    const { code, of } = await doctor(t)
    t.equal(code, 1)
    t.match(of('ports'), [{ level: 'failure', message: `cannot listen on ${IP}:10250` }])
    const dir = temporaryDir(t)
    const dirs = ['data-dir', 'root-dir', 'cni-conf-dir'].map((flag) => `--${flag}=${dir}/${flag}`)
    const init = await keelson(t, ['init', `--node-ip=${IP}`, '--name=one', ...dirs])
    t.match(init, { code: 1, err: `cannot listen on ${IP}:10250` })
    t.strictSame(readdirSync(dir), [], 'before it changes anything')
  })

  void test("doctor fails if the config file's Service range contains the host's IP", async (t) => {
    const config = join(temporaryDir(t), 'config.yaml')
    writeFileSync(config, 'service-cluster-ip-range: 192.0.2.0/24\n')
    const { code, of } = await doctor(t, [`--config=${config}`])
    t.equal(code, 1)
    t.match(of('addresses'), [{ level: 'failure', message: `overlaps the route to ${IP}` }])
  })

  void test('doctor does not suggest installing containerd or runc if the host has them', async (t) => {
    const bin = temporaryDir(t)
    for (const name of ['containerd', 'runc']) symlinkSync(findProgram(name) ?? '', join(bin, name))
    const { of } = await doctor(t, ['--for=up'], { ...process.env, PATH: bin, CNI_PATH: bin })
    const packages = of('programs')[0]?.remedy?.split(' ') ?? []
    t.ok(packages.includes('containernetworking-plugins'))
    t.notOk(packages.includes('containerd') || packages.includes('runc'))
  })

  void test("doctor fails if the host's containerd lacks CRI or has wrong CNI paths", async (t) => {
    const ofDocker = await startContainerd(t, 'disabled_plugins = ["io.containerd.grpc.v1.cri"]')
    t.match((await doctor(t, [`--runtime-endpoint=${ofDocker}`])).of('runtime'), [
      { level: 'failure', message: 'does not serve CRI' },
    ])
    const empty = temporaryDir(t)
    const cni = `[plugins."io.containerd.grpc.v1.cri".cni]\nbin_dir = "${empty}"\nconf_dir = "${empty}"`
    const other = await startContainerd(t, cni)
    t.match((await doctor(t, [`--runtime-endpoint=${other}`])).of('runtime'), [
      { level: 'failure', message: `looks for the CNI plugins in ${empty}` },
      { level: 'failure', remedy: `pass --cni-conf-dir ${empty}` },
    ])
  })
}
