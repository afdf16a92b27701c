// `npm run release`: for each architecture a tarball, a .deb and an OCI image, and their SBOMs.
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root, version } from './checkout.mjs'
import { debVersion, makeDeb } from './deb.mjs'
import { makeImage } from './image.mjs'
import { readOfficialNode } from './official-node.mjs'
import { isInstalled, run } from './programs.mjs'
import { sbomText } from './sbom.mjs'
import { fetchSystemPackages } from './system-packages.mjs'
import { TARGETS } from './targets.mjs'
import { makeTree } from './tree.mjs'

const USAGE = `usage: npm run release -- [--quick] [--arch x64|arm64]... [--node ARCHIVE]... [DIR]
  --quick  compress less, and without --arch build only this machine's architecture
  --node   bundle this archive of the Node.js project instead of conda-forge's build, and
           without --arch build only the architectures of the archives
  DIR      artifacts/release by default`

function fail(message) {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}

function readArguments() {
  const options = {
    help: { type: 'boolean', short: 'h' },
    quick: { type: 'boolean' },
    arch: { type: 'string', multiple: true },
    node: { type: 'string', multiple: true },
  }
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true })
    if (values.help) {
      console.log(USAGE)
      process.exit(0)
    }
    if (positionals.length > 1) throw new Error(`unexpected argument ${positionals[1]}`)
    const nodes = values.node?.map(readOfficialNode)
    const usual = values.quick ? [process.arch] : TARGETS.map(({ arch }) => arch)
    const names = values.arch ?? nodes?.map(({ arch }) => arch) ?? usual
    const out = resolve(positionals[0] ?? join(root, 'artifacts/release'))
    const targets = withNodes([...new Set(names.map(targetOf))], nodes ?? [])
    return { out, isQuick: values.quick, targets }
  } catch (error) {
    return fail(`${error.message}\n${USAGE}`)
  }
}

function targetOf(name) {
  const target = TARGETS.find(({ arch, debian }) => name === arch || name === debian)
  if (target === undefined) throw new Error(`there is no release for the architecture ${name}`)
  return target
}

/** Gives each target the archive of Node that the user has supplied for it, if any. */
function withNodes(targets, nodes) {
  const unused = nodes.find(({ arch }) => !targets.some((target) => target.arch === arch))
  if (unused) throw new Error(`${unused.archive} is for ${unused.arch}, which --arch leaves out`)
  return targets.map((target) => {
    const [node, second] = nodes.filter(({ arch }) => arch === target.arch)
    if (second) throw new Error(`--node names two archives for ${target.arch}`)
    return { ...target, node }
  })
}

function checkPrograms({ arch, compiler, emulator, node }) {
  const forConda = node ? [] : ['micromamba']
  const needed = ['apt-get', 'dpkg-deb', forConda, 'readelf', compiler, emulator ?? []].flat()
  const lacking = needed.filter((program) => !isInstalled(program))
  if (lacking.length === 0) return
  const hint = emulator ? '; .ci/tools cross installs the cross compiler and QEMU' : ''
  fail(`a release for ${arch} needs ${lacking.join(', ')}${hint}`)
}

/** Returns the names of the files. */
async function release(target, { out, isQuick }, work) {
  const name = `keelson-${version}-linux-${target.arch}`
  const files = {
    tarball: `${name}.tar.gz`,
    deb: `keelson_${debVersion}_${target.debian}.deb`,
    sbom: `${name}.cdx.json`,
    image: `${name}.oci.tar`,
    imageSbom: `${name}.oci.cdx.json`,
  }
  const tree = join(work, name)
  const system = fetchSystemPackages(target, work)
  const components = await makeTree(tree, target, system, work)
  const owner = ['--owner=0', '--group=0', '--numeric-owner', '--sort=name']
  const gzip = isQuick ? 'gzip -1' : 'gzip'
  run(work, 'tar', ...owner, '-I', gzip, '-cf', join(out, files.tarball), name)
  makeDeb(join(out, files.deb), tree, target, isQuick ? 'none' : 'xz')
  writeFileSync(join(out, files.sbom), sbomText('application', target, components))
  await makeImage(join(out, files.image), tree, target, system.base.dir)
  const inImage = [...components, ...system.base.components]
  writeFileSync(join(out, files.imageSbom), sbomText('container', target, inImage))
  return Object.values(files)
}

function checksumLine(dir, file) {
  const hash = createHash('sha256').update(readFileSync(join(dir, file)))
  return `${hash.digest('hex')}  ${file}\n`
}

const settings = readArguments()
const { out, targets } = settings
for (const target of targets) checkPrograms(target)
process.umask(0o022)
mkdirSync(out, { recursive: true })
const files = []
for (const target of targets) {
  const work = mkdtempSync(join(realpathSync(tmpdir()), 'keelson-release-'))
  try {
    files.push(...(await release(target, settings, work)))
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
writeFileSync(join(out, 'SHA256SUMS'), files.map((file) => checksumLine(out, file)).join(''))
for (const file of [...files, 'SHA256SUMS']) process.stdout.write(`${join(out, file)}\n`)
