// `run.sh kernel`: what a node needs of a real kernel, with cgroup v2, swap and systemd.
// With VM_HOLD=1 a failed machine stays for an hour.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { errorText } from '../../../src/base/index.ts'
import { findProgram } from '../../../src/os/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { gatherCheckout, UNPACK_PACKAGES } from './checkout.ts'
import { Vm } from './vm.ts'

const HOUR_MS = 3_600_000
const IMAGE = 'keelson.test/busybox:1'
const LOGS = resolve('artifacts/vm-kernel')
const CONNTRACK_MAX = 'cat /proc/sys/net/netfilter/nf_conntrack_max'

const ENVIRONMENT = `export HOME=/root KUBECONFIG=/var/lib/keelson/machine/admin.kubeconfig
export PATH=/mnt/node/bin:/usr/sbin:/usr/bin:/mnt/bin
keelson() { node /mnt/tree/dist/src/cli/main.js "$@"; }
retry() { local end=$((SECONDS + 300)); until "$@"; do ((SECONDS < end)) || return; sleep 2; done; }
`
/** A small server without Docker, as Debian's installer leaves it, and as it is after a boot. */
const PREPARE = `systemctl stop bystander docker.socket docker containerd nfs-server
${UNPACK_PACKAGES}
ufw disable; iptables -P FORWARD ACCEPT
rmmod br_netfilter
sysctl -q net.netfilter.nf_conntrack_max=7680
printf '127.0.0.1 localhost\\n127.0.1.1 server.example server\\n' >/etc/hosts
fallocate -l 64M /swap; chmod 600 /swap; mkswap -q /swap; swapon /swap`

const resourcesOf = (memory: string) => ({
  limits: { cpu: '500m', memory },
  requests: { cpu: '500m', memory },
})

function podOf(name: string, resources: object): string {
  const spec = { containers: [{ name: 'main', image: IMAGE, resources }] }
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
}

t.setTimeout(3 * HOUR_MS)
process.env['PATH'] += `:/usr/sbin:/sbin:${resolve('.cache/bin')}`

await test('a node uses a real kernel as the kubelet does', { timeout: 3 * HOUR_MS }, async (t) => {
  const files = join(temporaryDir(t), 'files')
  mkdirSync(LOGS, { recursive: true })
  await gatherCheckout(files)
  mkdirSync(join(files, 'bin'))
  copyFileSync(findProgram('kubectl') ?? 'kubectl', join(files, 'bin/kubectl'))
  writeFileSync(join(files, 'environment'), ENVIRONMENT)
  await writeLocalImage(join(files, 'image.tar'), { name: IMAGE, cmd: ['sleep', 'inf'] })
  const vm = await Vm.start(t, files, join(LOGS, 'console.log'), { countsInstructions: true })
  const step = (name: string, body: (t: Test) => Promise<void>) =>
    t.test(name, { timeout: HOUR_MS, diagnostic: false }, (t) =>
      body(t).catch((error: unknown) => void t.fail(errorText(error), { diagnostic: false })),
    )
  const inPod = (pod: string, script: string) => vm.run(`kubectl exec ${pod} -- sh -c '${script}'`)

  await step('a machine that is like k3s runs two pods', async (t) => {
    await vm.run(PREPARE)
    await vm.run(`keelson init --install --like=k3s --addons= --disable=traefik --sandbox-image=${IMAGE}
      keelson image load /mnt/image.tar
      retry kubectl create -f - <<<'${podOf('free', {})}'
      kubectl create -f - <<<'${podOf('guaranteed', resourcesOf('96Mi'))}'
      kubectl wait --for=condition=Ready pods --all --timeout=600s`)
    t.equal(await vm.run('stat -fc %T /sys/fs/cgroup'), 'cgroup2fs')
  })

  await step('the node loads br_netfilter, and enlarges the table of connections', async (t) => {
    t.equal(await vm.run('cat /proc/sys/net/bridge/bridge-nf-call-iptables || true'), '1')
    t.equal(await vm.run(CONNTRACK_MAX), '131072')
  })

  await step(
    "a pod gets the node's address for a name that resolved has as 127.0.1.1",
    async (t) => {
      t.match(await vm.run('resolvectl query -4 server.example'), '127.0.1.1')
      t.match(await inPod('free', 'nslookup -type=a server.example.'), /Address: 10\.0\.0\.2$/)
    },
  )

  await step('no container may swap', async (t) => {
    for (const pod of ['free', 'guaranteed']) {
      t.equal(await inPod(pod, 'cat /sys/fs/cgroup/memory.swap.max'), '0', pod)
    }
  })

  await step('a resize below the usage waits, and kills nothing', async (t) => {
    const spec = { containers: [{ name: 'main', resources: resourcesOf('24Mi') }] }
    await inPod('guaranteed', 'head -c 40m /dev/zero >/dev/shm/ballast')
    await vm.run(`kubectl patch pod/guaranteed --subresource=resize -p '${JSON.stringify({ spec })}'
      refused() { kubectl get pod/guaranteed -o yaml | grep 'cannot decrease memory limits'; }
      retry refused`)
    await inPod('guaranteed', 'rm /dev/shm/ballast')
    await vm.run(`resized() { kubectl exec guaranteed -- grep -x ${24 * 2 ** 20} /sys/fs/cgroup/memory.max; }
      retry resized`)
    t.equal(await vm.run('kubectl get pod/guaranteed -o jsonpath={..restartCount}'), '0')
    t.equal(await inPod('guaranteed', 'cat /sys/fs/cgroup/memory.swap.max'), '0')
  })

  await step("all of the node's processes outlive every pod when memory runs out", async (t) => {
    const scores =
      await vm.run(`for pid in $(cat /sys/fs/cgroup/system.slice/keelson.service/cgroup.procs); do
        echo "$(cat /proc/$pid/oom_score_adj) $(tr '\\0' ' ' </proc/$pid/cmdline | cut -c-150)"
      done 2>/dev/null`)
    t.comment(scores)
    for (const part of [
      ' init ',
      '/containerd --config',
      'keelson/kubelet',
      'containerd-shim',
      '__control',
    ]) {
      t.match(scores, new RegExp(`^-99[89] .*${part}`, 'm'), part)
    }
    t.equal(await inPod('guaranteed', 'cat /proc/1/oom_score_adj'), '-997')
    t.equal(await inPod('free', 'cat /proc/1/oom_score_adj /proc/self/oom_score_adj'), '1000\n1000')
  })

  await step('a reset gives the table of connections its earlier size', async (t) => {
    await vm.run('keelson reset --yes')
    t.equal(await vm.run(CONNTRACK_MAX), '7680')
  })

  writeFileSync(join(LOGS, 'journal.log'), await vm.run('journalctl -n 5000').catch(errorText))
  if (!t.passing() && process.env['VM_HOLD'] === '1') await wait(HOUR_MS)
})
