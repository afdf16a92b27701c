// `run.sh life-cycle`: the life of a machine, from the .deb to `keelson reset`, on real systemd.
// With VM_HOLD=1 a failed machine stays for an hour, for a look through its guest agent's socket.
import { copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { errorText } from '../../../src/base/index.ts'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { Vm } from './vm.ts'

const HOUR_MS = 3_600_000
const IMAGE = 'keelson.test/busybox:1'
const LOGS = resolve('artifacts/vm')
const PODS = '/sys/fs/cgroup/kubepods.slice'

/** Every script starts with this. Docker keeps Debian's containerd, and Keelson finds version 2. */
const ENVIRONMENT = `export HOME=/root KUBECONFIG=/var/lib/keelson/machine/admin.kubeconfig
export PATH=/mnt/containerd-2:/usr/local/bin:/usr/sbin:/usr/bin:/mnt/bin
retry() { local end=$((SECONDS + 900)); until "$@"; do ((SECONDS < end)) || return; sleep 3; done; }
`

/** Waits for a new line of the service that uses Docker's container and the resolver. */
const BYSTANDER_REPORTS = `log=/var/log/bystander.log; touch $log /dev/shm/now; retry test $log -nt /dev/shm/now`

t.setTimeout(3 * HOUR_MS)
process.env['PATH'] += `:/usr/sbin:/sbin:${resolve('.cache/bin')}`
mkdirSync(LOGS, { recursive: true })
const vm = await Vm.start(t, await gatherFiles(), join(LOGS, 'console.log'))
t.comment(`booted after ${Math.round(performance.now() / 1000)} s`)
let stateBefore = ''
let hasFailed = false

async function gatherFiles(): Promise<string> {
  const files = join(temporaryDir(t), 'files')
  await runProgram([process.execPath, 'cluster-scripts/release/main.mjs', '--quick', files])
  mkdirSync(join(files, 'bin'))
  for (const name of ['kubectl', 'busybox']) {
    // Node 24's cpSync takes a link to a file for a folder.
    copyFileSync(findProgram(name) ?? name, join(files, 'bin', name))
  }
  cpSync('.cache/containerd-2', join(files, 'containerd-2'), { recursive: true, dereference: true })
  for (const name of ['workloads.yaml', 'nfs.yaml', 'host-state.sh']) {
    cpSync(join('test/e2e/vm', name), join(files, name))
  }
  writeFileSync(join(files, 'environment'), ENVIRONMENT)
  await writeLocalImage(join(files, 'image.tar'), {
    name: IMAGE,
    files: { 'www/index.html': 'hello\n' },
    cmd: ['sh', '-c', 'trap exit TERM; sleep 100000 & wait'],
  })
  return files
}

/** Each step needs those before it, so none runs after one that throws. */
async function step(name: string, body: (t: Test) => Promise<void>): Promise<void> {
  if (hasFailed) return t.comment(`not run: ${name}`)
  await test(name, { timeout: 2 * HOUR_MS, diagnostic: false }, (t) =>
    body(t).catch(async (error: unknown) => {
      hasFailed = true
      // dpkg draws its progress with carriage returns, at which tap's parser stops for good.
      t.comment(errorText(error).replaceAll(/.*\r(?!\n)|\r/g, ''))
      t.fail('the step has ended early', { diagnostic: false })
      // This must happen within the step: once no test is pending, tap's teardown ends the machine.
      writeFileSync(join(LOGS, 'journal.log'), await vm.run('journalctl -n 5000').catch(errorText))
      t.comment(`the machine's logs are in ${LOGS}`)
      if (process.env['VM_HOLD'] === '1') await wait(HOUR_MS)
    }),
  )
}

/** The friend reaches the Deployment by name, and the policy keeps the stranger out. */
async function checkTraffic(t: Test): Promise<void> {
  const fetch = 'timeout 20 wget -qO-'
  t.equal(await vm.run(`retry kubectl exec friend -- ${fetch} http://web`), 'hello', 'by name')
  const address = await vm.run('kubectl get service web -o jsonpath={.spec.clusterIP}')
  const script = `nslookup -type=a pod.lan.test >/dev/null && echo resolved
    timeout 8 wget -qO- http://${address} || echo blocked`
  const seen = await vm.run(`retry kubectl exec stranger -- sh -c '${script}'`)
  t.equal(seen, 'resolved\nblocked', "a stranger reaches the LAN's DNS, and not the Deployment")
}

/** The IDs of the running containers, which change when one restarts. */
function containers(): Promise<string> {
  return vm.run(`find ${PODS} -name 'cri-containerd-*.scope' -printf '%f\\n' | sort`)
}

await step('the host has cgroup v2, AppArmor, two firewalls, resolved and Docker', async (t) => {
  t.equal(await vm.run('stat -fc %T /sys/fs/cgroup; aa-enabled'), 'cgroup2fs\nYes')
  t.match(await vm.run('iptables -S'), /-P INPUT DROP\n-P FORWARD DROP/)
  t.match(await vm.run('cat /etc/resolv.conf'), 'nameserver 127.0.0.53')
  t.equal(await vm.run('systemctl is-active nftables; type -p node || true'), 'active')
  await vm.run(`tar -C /mnt -c bin/busybox -C / etc/passwd | docker import - bystander
    docker run -d --init --restart=always -p 8080:80 bystander /bin/busybox httpd -f
    retry grep -qs 'dns ok' /var/log/bystander.log`)
})

await step('the .deb installs without removing Docker', async (t) => {
  await vm.run(`export DEBIAN_FRONTEND=noninteractive
    apt-get install -y --no-remove -o Dpkg::Options::=--force-unsafe-io /mnt/keelson_*.deb`)
  t.match(await vm.run('keelson --version'), /Keelson Version: \d/)
})

await step("doctor's commands open the firewall", async (t) => {
  const advice = await vm.run('keelson doctor')
  const ufwRules = [...advice.matchAll(/sudo ufw ([\w ./]+\w)/g)].map(([, rule = '']) => rule)
  t.match(ufwRules.join(), /route allow from/)
  await vm.run(ufwRules.map((rule) => `ufw ${rule}`).join('\n'))
  stateBefore = await vm.run('bash /mnt/host-state.sh')
})

await step('init --install runs a Deployment that answers by name', async (t) => {
  await vm.run(`keelson init --install --sandbox-image=${IMAGE}
    keelson image load /mnt/image.tar
    kubectl apply -f /mnt/workloads.yaml
    kubectl wait --for=condition=Available deployment/web --timeout=900s`)
  const runtime = '{.items[0].status.nodeInfo.containerRuntimeVersion}'
  t.match(await vm.run(`kubectl get nodes -o jsonpath=${runtime}`), /^containerd:\/\/2\./)
  await checkTraffic(t)
  const profile = await vm.run('kubectl exec friend -- cat /proc/1/attr/current')
  t.equal(profile, 'cri-containerd.apparmor.d (enforce)')
  t.match(await vm.run('keelson doctor'), /^ok +firewall .* accepted by firewall rules in ufw/m)
})

await step('limits and CPU weights are those of the kubelet', async (t) => {
  const own = 'cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/memory.max'
  t.equal(await vm.run(`kubectl exec deployment/web -- ${own}`), `50000 100000\n${64 * 2 ** 20}`)
  const reason = '{.status.containerStatuses[0].state.terminated.reason}'
  await vm.run('kubectl wait --for=jsonpath={.status.phase}=Failed pod/glutton --timeout=900s')
  t.equal(await vm.run(`kubectl get pod glutton -o jsonpath='${reason}'`), 'OOMKilled')
  // 500m and 250m are 512 and 256 shares, and a weight is 1 + (shares - 2) * 9999 / 262142.
  const classes = `cd ${PODS}; cat kubepods-{pod*,burstable,besteffort}.slice/cpu.weight`
  t.equal(await vm.run(classes), '20\n10\n1', 'a Guaranteed pod, and the other two classes')
  t.equal(await vm.run(`cat ${PODS}/cpu.weight`), '39', 'all pods, on one CPU')
})

await step('a pod writes to an NFS export, and the file outlives the pod', async (t) => {
  await vm.run(`kubectl apply -f /mnt/nfs.yaml
    kubectl wait --for=condition=Ready pod/nfs --timeout=900s
    kubectl exec nfs -- sh -c 'echo inline >/inline/file'`)
  t.equal(await vm.run('kubectl exec nfs -- cat /claimed/file'), 'inline')
  const mounts =
    'findmnt -rn -t nfs,nfs4 -o TARGET,FSTYPE | sed s,.*/volumes/,, | grep ^kubernetes | sort'
  t.equal(await vm.run(mounts), 'kubernetes.io~nfs/export nfs\nkubernetes.io~nfs/inline nfs4')
  t.equal(await vm.run('ls -d /var/lib/kubelet/pods/*/volumes/*/inline | wc -l'), '1')
  await vm.run('kubectl delete -f /mnt/nfs.yaml')
  t.equal(await vm.run('findmnt -t nfs,nfs4 || true; cat /srv/export/file'), 'inline')
})

await step('policies hold after systemctl reload nftables', async (t) => {
  await vm.run('systemctl reload nftables')
  await checkTraffic(t)
  t.match(await vm.run('kubectl get events -A'), 'NetworkRestored')
})

await step('pods keep running while the package is installed again', async (t) => {
  const before = await containers()
  const started = 'systemctl show --property=InvocationID keelson'
  const invocation = await vm.run(started)
  t.comment(await vm.run('dpkg --force-unsafe-io -i /mnt/keelson_*.deb 2>&1 | tr -d "\\r"'))
  t.not(await vm.run(started), invocation, 'the service has restarted')
  t.match(await vm.run('ls /var/lib/keelson/machine/upgrades'), /\.db$/m, 'after a backup')
  await checkTraffic(t)
  t.equal(await containers(), before)
})

await step('a reboot stops the pods gracefully, and they serve again after the boot', async (t) => {
  await vm.reboot()
  await vm.run(BYSTANDER_REPORTS)
  t.equal(await vm.run('cat /var/log/notes/web'), 'preStop\nTERM')
  await checkTraffic(t)
})

await step('reset leaves the host as it was', async (t) => {
  await vm.run('keelson reset --yes')
  const before = stateBefore.split('\n')
  const after = (await vm.run('bash /mnt/host-state.sh')).split('\n')
  const surplus = (one: string[], other: string[]): string[] => {
    const left = [...one]
    for (const line of other) if (left.includes(line)) left.splice(left.indexOf(line), 1)
    return left
  }
  t.strictSame(surplus(after, before), [], 'nothing is left')
  t.strictSame(surplus(before, after), [], 'nothing is missing')
})

await step('up runs a pod with limits, without root', async (t) => {
  await vm.run('loginctl enable-linger ann; retry systemctl is-active user@1000')
  const output = await vm.run(`cd /home/ann; runuser ann -c 'bash -e' <<'EOF'
    . /mnt/environment
    export HOME=/home/ann XDG_RUNTIME_DIR=/run/user/1000
    pause=$(containerd config default | grep -om1 "[a-z0-9./]*/pause:[0-9.]*")
    for name in ${IMAGE} $pause; do keelson image load --name=$name /mnt/image.tar >&2; done
    keelson up --runtime=containerd --members=1 --nodes=1 --offline --json >up.json 2>up.log &
    retry test -s up.json
    export KUBECONFIG=$(grep -o '/[^"]*kubeconfig' up.json)
    retry kubectl apply -f /mnt/workloads.yaml -l role=friend >&2
    kubectl wait --for=condition=Ready pod/friend --timeout=900s >&2
    retry kubectl exec friend -- cat /sys/fs/cgroup/memory.max
    kill $!; wait\nEOF`)
  t.equal(output, `${32 * 2 ** 20}`)
})

await step("Docker's container and the host's DNS have worked throughout", async (t) => {
  await vm.run(BYSTANDER_REPORTS)
  const lines = (await vm.run('sort -u /var/log/bystander.log')).split('\n')
  t.strictSame(lines, ['dns ok', 'docker ok'])
})
