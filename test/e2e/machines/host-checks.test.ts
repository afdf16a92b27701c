import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import {
  delegateControllers,
  delegatingAncestor,
  mountScript,
  parseHierarchies,
} from '../../../src/os/isolation/cgroups.ts'
import { subordinateRange } from '../../../src/os/isolation/namespaces.ts'
import { runcWrapper } from '../../../src/local/up/lan/runc-wrapper.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

const skip = process.platform === 'linux' ? false : 'containers need Linux'

test(
  'without containerd, keelson up fails or simulates pods, and says what to install',
  { skip },
  async (t) => {
    const dir = join(temporaryDir(t), 'data')
    const empty = temporaryDir(t)
    const env = { ...process.env, PATH: empty, CNI_PATH: empty }
    const up = ['up', '--members=1', '--json', '--offline', `--data-dir=${dir}`]
    const refused = await keelson(t, [...up, '--runtime=containerd'], { env })
    t.equal(refused.code, 1)
    t.match(
      refused.err,
      /cannot use --runtime containerd: .*the CNI plugins; run sudo .* containerd/,
    )
    const tooMany = await keelson(t, [...up, '--runtime=containerd', '--nodes=17'])
    t.match(tooMany, { code: 1, err: /at most 16 nodes can run containers/ })
    t.notOk(existsSync(dir), 'nothing was started')

    const used = temporaryDir(t)
    mkdirSync(join(used, 'machines'))
    writeFileSync(join(used, 'machines', 'count'), '1')
    const kept = await keelson(t, [...up, `--data-dir=${used}`], { env })
    t.match(kept, { code: 1, err: /cannot start this cluster's real nodes: .*--runtime simulated/ })

    const fallback = startKeelson(t, up, { env })
    await fallback.says('"leader"')
    t.match(JSON.parse(fallback.stdout), { runtime: 'simulated', nodes: ['sim-1'] })
    t.match(fallback.stderr, /^keelson up: pods are simulated: .*; run sudo [^\n]*\n$/)
    const kubectl = async (line: string) => {
      const flags = [
        `--kubeconfig=${JSON.parse(fallback.stdout).kubeconfig}`,
        `--cache-dir=${used}`,
      ]
      const program = startProgram(t, 'kubectl', [...flags, ...line.split(' ')])
      await program.exited
      return program.stdout + program.stderr
    }
    t.match(await kubectl('create job fails --image=a -- false'), /Warning: pods are simulated/)
    await until('the pod says so too', async () =>
      /Warning +Simulated .*nothing executes/.test(await kubectl('describe pods')),
    )
  },
)

test('cgroup v1 and v2 hierarchies are parsed from mountinfo and turned into a mount script', (t) => {
  const v1 = parseHierarchies(
    '3:cpu,cpuacct:/docker/a/b\n1:name=systemd:/\n',
    `1 0 0:1 /docker/a /sys/fs/cgroup/cpu,cpuacct rw shared:9 - cgroup cgroup rw,cpu,cpuacct
2 0 0:2 / /sys/fs/cgroup/systemd rw - cgroup cgroup rw,xattr,name=systemd`,
  )
  t.strictSame(
    v1.map(({ own, v1Options }) => [own, v1Options]),
    [
      ['/sys/fs/cgroup/cpu,cpuacct/b', 'cpu,cpuacct'],
      ['/sys/fs/cgroup/systemd', 'none,name=systemd'],
    ],
  )
  t.match(mountScript(v1), `ln -s '/sys/fs/cgroup/cpu,cpuacct' '/sys/fs/cgroup/cpuacct'`)
  const v2 = parseHierarchies(
    '0::/user.slice/a.scope\n',
    '1 0 0:1 / /sys/fs/cgroup rw shared:9 - cgroup2 cgroup2 rw,nsdelegate',
  )
  t.match(v2, [{ own: '/sys/fs/cgroup/user.slice/a.scope', v1Options: undefined }])
  t.match(mountScript(v2), /^mount -t cgroup2 [^\n]* '\/sys\/fs\/cgroup'$/)
  t.end()
})

test('on cgroup v2, local machines use the nearest ancestor cgroup that delegates controllers', async (t) => {
  const root = temporaryDir(t)
  const own = join(root, 'slice', 'scope')
  mkdirSync(own, { recursive: true })
  writeFileSync(join(root, 'slice', 'cgroup.subtree_control'), 'memory pids\n')
  t.equal(await delegatingAncestor(own, root), undefined)
  writeFileSync(join(root, 'cgroup.subtree_control'), 'cpu io memory pids\n')
  t.equal(await delegatingAncestor(own, root), root)

  writeFileSync(join(own, 'cgroup.controllers'), 'cpu memory pids\n')
  writeFileSync(join(own, 'cgroup.procs'), '42\n')
  await delegateControllers(own)
  t.equal(readFileSync(join(own, 'init', 'cgroup.procs'), 'utf8'), '42')
  t.equal(readFileSync(join(own, 'cgroup.subtree_control'), 'utf8'), '+cpu +memory +pids')
})

test('a subordinate ID range is found by user name or UID', (t) => {
  const text = '# ids\nann:100000:65536\n1001:165536:65536\n'
  t.strictSame(subordinateRange(text, ['ann', '1000']), ['100000', '65536'])
  t.strictSame(subordinateRange(text, ['bob', '1001']), ['165536', '65536'])
  t.equal(subordinateRange(text, ['an', '1002']), undefined)
  t.end()
})

test('without cgroups, runc gets a spec with no cgroup and no limit', { skip }, (t) => {
  const dir = temporaryDir(t)
  const annotations = { resources: '"resources":{},"cgroupsPath":"a",', cgroupsPath: 'b' }
  const kept = { namespaces: [{ type: 'pid' }], seccomp: { defaultAction: 'SCMP_ACT_ERRNO' } }
  const resources = { devices: [{ allow: false }], cpu: { shares: 2 } }
  const linux = { resources, cgroupsPath: '/k8s.io/id', ...kept }
  writeFileSync(join(dir, 'config.json'), JSON.stringify({ annotations, linux }))
  writeFileSync(join(dir, 'runc'), '#!/bin/sh\ncat "$3/config.json"', { mode: 0o755 })
  const args = ['-c', runcWrapper('range', false) ?? '', 'wrapper', 'create', '--bundle', dir, 'id']
  const env = { PATH: `${dir}:${process.env['PATH']}` }
  const seen: unknown = JSON.parse(execFileSync('sh', args, { env, encoding: 'utf8' }))
  t.strictSame(seen, { annotations, linux: kept })
  t.equal(runcWrapper('range', true), undefined)
  t.end()
})
