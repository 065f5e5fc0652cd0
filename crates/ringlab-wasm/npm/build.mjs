// Builds the package into dist/: cargo, wasm-bindgen and wasm-opt make six modules of one crate,
// esbuild makes an entry of each for every place where it may run.
// Usage: node build.mjs [--scripts | --sizes]: the scripts alone around the wasm of the last build, or
// the sizes of what is there. CARGO_TARGET_DIR is heeded.
// For tests, RINGLAB_NPM_PROFILE names one Cargo profile for all modules, and skips wasm-opt.

import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deflateRawSync, gzipSync } from 'node:zlib';

import { build } from 'esbuild';

import { fingerprint } from './fingerprint.mjs';
import { here, made, root, target, testProfile } from './paths.mjs';

const DIST = join(here, 'dist');

// What each module has beside the ring, and how it is built.
// Ring and placements are built for speed, the store for both, all else small. Each
// holds all that its entry has: those who read no configuration do not load its readers, half as much
// again as the placements.
const MODULES = [
  {
    name: 'ring', features: '', profile: 'release', exported: 'index.mjs', types: 'index.d.ts',
    optimise: ['-O3'],
  },
  {
    name: 'store', features: 'store', profile: 'store', exported: 'store.mjs', types: 'store.d.ts',
    optimise: ['-O3'], lto: true,
  },
  {
    name: 'cluster', features: 'cluster', profile: 'small', exported: 'everything.mjs', types: 'cluster.d.ts',
    optimise: ['-Os'],
  },
  {
    name: 'placement', features: 'placement', profile: 'release', exported: 'placements.mjs', types: 'placement.d.ts',
    optimise: ['-Oz'],
  },
  {
    name: 'plan', features: 'plan', profile: 'small', exported: 'planning.mjs', types: 'plan.d.ts',
    optimise: ['-Os'],
  },
  // Last, because it needs its own build of the planner, which then overlaps with wasm-opt on the others.
  {
    name: 'import', features: 'import', profile: 'small', exported: 'imports.mjs', types: 'import.d.ts',
    optimise: ['-Os'],
  },
];
// An entry that uses the wasm of a module above, which saves compiling another.
const TESTING = { name: 'cluster', entry: 'testing', exported: 'testing.mjs', types: 'testing.d.ts' };
// Entries without wasm. Each has a source and declarations of its name in src/.
const SCRIPTS = ['client', 'keyv', 'unstorage'];
// Declarations that the modules' own import.
const SHARED_TYPES = ['calls.d.ts', 'keyfile.d.ts', 'reports.d.ts'];

// With the pinned wasm-bindgen before any other.
const PATH = [join(root, 'target/tools/bin'), process.env.PATH].join(delimiter);

async function run(program, ...words) {
  const stdio = ['ignore', 'inherit', 'inherit'];
  const child = spawn(program, words, { cwd: root, stdio, env: { ...process.env, PATH } });
  const [status, signal] = await once(child, 'exit');
  if (status !== 0) throw new Error(`${program} ${words.join(' ')}: ${signal ?? status}`);
}

// The last module of each profile that is being bound.
const bound = new Map();

// Modules are bound at the same time, but cargo leaves all of one profile under the same name: of these
// one after the other.
function bindInTurn(module) {
  const turn = Promise.resolve(bound.get(module.profile)).then(() => bind(module));
  bound.set(module.profile, turn);
  return turn;
}

// Cargo and then wasm-bindgen: glue and wasm of one module.
async function bind({ name, features, profile, lto }) {
  const triple = 'wasm32-unknown-unknown';
  // Cargo ignores the profile's `lto` for a crate that it also builds as an rlib.
  const command = lto ? ['rustc', '--crate-type', 'cdylib'] : ['build'];
  await run(
    'cargo', ...command, '--target-dir', target, '--profile', profile, '--package', 'ringlab-wasm', '--target', triple,
    '--no-default-features', '--features', features,
  );
  await run(
    'wasm-bindgen', '--target', 'web', '--omit-default-module-path', '--no-typescript',
    '--out-dir', join(made, name), '--out-name', name,
    join(target, triple, profile, 'ringlab_wasm.wasm'),
  );
}

// The bound wasm as it is published.
async function shrink({ name, optimise: levels }) {
  const out = join(made, name);
  console.error(`Optimizing ${name}.wasm`);
  const silent = join(out, `${name}_silent.wasm`);
  await silence(join(out, `${name}_bg.wasm`), silent);
  const optimiser = join(root, 'node_modules/binaryen/bin/wasm-opt');
  const optimise = (from, to, ...words) => run(process.execPath, optimiser, ...words, from, '-o', to);
  // By name, functions that are alike stand side by side: gzip looks back 32 kB. For that they are to
  // stay apart, though some have one caller only. Then the names go.
  const named = join(out, `${name}_named.wasm`);
  const apart = ['--one-caller-inline-max-function-size', '20', '--reorder-functions-by-name'];
  // Memory begins with the end of the stack: no address that is computed is below 1024.
  await optimise(silent, named, '--debuginfo', '--low-memory-unused', ...levels, ...apart);
  await optimise(named, join(out, `${name}.wasm`), '--strip-debug', '--strip-producers', '--strip-target-features');
}

// Functions of Rust's own libraries that end in a panic, as they are called without their hashes.
const PANICS = /^<?(core|alloc|std|__rustc)\b.*::(panic\w*|\w+_fail(ed)?(_rt|_inner)?|handle_(alloc_)?error|capacity_overflow|rust_begin_unwind)$/;

// A panic writes to a standard error that no browser has, and then traps. Here it traps at once, and
// all that would compose what nobody can read goes.
export async function silence(from, to) {
  const { default: binaryen } = await import('binaryen');
  binaryen.setDebugInfo(true);
  const module = binaryen.readBinary(readFileSync(from));
  let silenced = 0;
  for (let at = 0; at < module.getNumFunctions(); at += 1) {
    const reference = module.getFunctionByIndex(at);
    const { name, results } = binaryen.getFunctionInfo(reference);
    if (results !== binaryen.Type.none || !PANICS.test(name.replace(/\[[0-9a-f]{16}\]/g, ''))) continue;
    binaryen.Function(reference).body = module.unreachable();
    silenced += 1;
  }
  if (silenced === 0) throw new Error(`${from}: no panic is known by its name`);
  writeFileSync(to, module.emitBinary());
  module.dispose();
}

// One entry: a script with everything in it but the wasm.
function entry(dist, { name, exported, entry: entryName = name }, source, file, options) {
  const glue = join(made, name, `${name}.js`);
  const resolved = {
    '#wasm': { path: glue, namespace: 'glue' },
    '#package': { path: join(here, 'src', exported) },
    '#file': { path: `./${name}.wasm${options.query ?? ''}`, external: true },
    '#embedded': { path: `./embedded/${name}.js`, external: true },
  };
  const aliases = {
    name: 'aliases',
    setup(building) {
      building.onResolve({ filter: /^#/ }, ({ path }) => resolved[path]);
      // The package instantiates the module itself, so that it can guard the exports against traps.
      building.onLoad({ filter: /./, namespace: 'glue' }, () => ({
        contents: `${readFileSync(glue, 'utf8')}\nexport { __wbg_get_imports as importsOf, __wbg_finalize_init as attach };`,
      }));
    },
  };
  return build({
    entryPoints: [join(here, 'src/entry', source)],
    outfile: join(dist, file),
    bundle: true,
    format: options.format ?? 'esm',
    target: 'es2022',
    platform: 'neutral',
    minify: true,
    // Node shows the line of an error that nobody catches: not one with all of the script.
    lineLimit: source === 'inline.mjs' ? 500 : 0,
    inject: [join(here, 'src/codecs.mjs')],
    define: {
      ENTRY: JSON.stringify(entryName === 'ring' ? 'ringlab' : `ringlab/${entryName}`),
      WASM_FILE: JSON.stringify(`./${name}.wasm`),
      EMBEDDED_KEY: JSON.stringify(options.embeddedKey ?? ''),
    },
    legalComments: 'none',
    // Two names of the glue's own that it uses more than a hundred times.
    mangleProps: /^__(wbg_ptr|destroy_into_raw)$/,
    plugins: [aliases],
    logLevel: 'warning',
  });
}

/**
 * Writes the one embedded copy of a module, which all its entries share, and returns the key under which it stores the text.
 * Only a script without exports can be loaded both by `require` and by a browser's `import`, so it sets a global.
 */
function embed(dist, name) {
  const bytes = readFileSync(join(dist, `${name}.wasm`));
  // The hash keeps two versions of the package in one program apart.
  const key = `ringlab/${name}.wasm#${createHash('sha256').update(bytes).digest('hex').slice(0, 16)}`;
  const text = deflateRawSync(bytes, { level: testProfile ? 1 : 9 }).toString('base64');
  writeFileSync(join(dist, 'embedded', `${name}.js`), `globalThis[Symbol.for('${key}')] =\n'${text}';\n`);
  return key;
}

async function entries(dist, module, embeddedKey) {
  const name = module.entry ?? module.name;
  await entry(dist, module, 'file.mjs', `${name}.js`, {});
  await entry(dist, module, 'inline.mjs', `${name}.inline.js`, { embeddedKey });
  await entry(dist, module, 'inline.mjs', `${name}.cjs`, { embeddedKey, format: 'cjs' });
  await entry(dist, module, 'workerd.mjs', `${name}.workerd.js`, {});
  // The edge runtime of Next.js imports a compiled module only with this query.
  await entry(dist, module, 'workerd.mjs', `${name}.edge.js`, { query: '?module' });
  // One instance for `import` and for `require`.
  const names = Object.keys(createRequire(import.meta.url)(join(dist, `${name}.cjs`)));
  const again = `import all from './${name}.cjs';\n\nexport const { ${names.join(', ')} } = all;\n`;
  writeFileSync(join(dist, `${name}.node.js`), again);
}

/** Bundles the entries without wasm. They are not minified, so that their stack traces can be read. */
async function buildScripts(outdir) {
  const entryPoints = SCRIPTS.map((name) => join(here, 'src', `${name}.mjs`));
  const options = { entryPoints, outdir, absWorkingDir: here, bundle: true, target: 'es2022', platform: 'neutral', logLevel: 'warning' };
  await build({ ...options, format: 'esm' });
  // For Node, esbuild names the exports in a way that `import` understands too.
  await build({ ...options, format: 'cjs', platform: 'node', outExtension: { '.js': '.cjs' } });
}

// The same declarations for modules of both kinds.
function declarations(dist) {
  for (const types of [...[...MODULES, TESTING].map((module) => module.types), ...SCRIPTS.map((name) => `${name}.d.ts`), ...SHARED_TYPES]) {
    const text = readFileSync(join(here, 'src', types), 'utf8');
    writeFileSync(join(dist, types), text);
    writeFileSync(
      join(dist, types.replace('.d.ts', '.d.cts')),
      text.replace(/'\.\/(\w+)\.js'/g, "'./$1.cjs'"),
    );
  }
}

// What a browser downloads of each module.
export function sizes(dist = DIST) {
  return MODULES.flatMap(({ name }) =>
    [`${name}.wasm`, `${name}.js`].map((file) => {
      const bytes = readFileSync(join(dist, file));
      return { file, raw: bytes.length, packed: gzipSync(bytes, { level: 9 }).length };
    }));
}

/** Builds the modules from the libraries that `cargo xtask serve` has compiled. */
async function compileForTests() {
  const triple = 'wasm32-unknown-unknown';
  for (const { name, features } of MODULES) {
    // Selecting the dashboard too gives the core and the simulator the same features as there.
    await run(
      'cargo', 'build', '--quiet', '--target-dir', target, '--profile', testProfile, '--target', triple,
      '--package', 'ringlab-wasm', '--package', 'ringlab-web', '--lib', '--no-default-features', '--features', features,
    );
    const out = join(made, name);
    await run(
      'wasm-bindgen', '--target', 'web', '--omit-default-module-path', '--no-typescript', '--remove-name-section',
      '--out-dir', out, '--out-name', name, join(target, triple, testProfile, 'ringlab_wasm.wasm'),
    );
    copyFileSync(join(out, `${name}_bg.wasm`), join(out, `${name}.wasm`));
  }
}

/** Builds the modules as they are published. */
async function compileForRelease() {
  await run('cargo', 'xtask', 'setup-wasm').catch((cause) => {
    if (cause.code !== 'ENOENT') throw cause;
    throw new Error('ringlab is compiled from Rust, but cargo is not on PATH: install Rust from rustup.rs');
  });
  // One that fails does not leave the others running behind it.
  const built = await Promise.allSettled(MODULES.map((module) => bindInTurn(module).then(() => shrink(module))));
  const failed = built.find(({ status }) => status === 'rejected');
  if (failed) throw failed.reason;
}

// Compiles the modules, unless those of the last build have the same sources.
async function compile() {
  const [stamp, sources] = [join(made, 'fingerprint'), fingerprint(root)];
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === sources) return;
  rmSync(stamp, { force: true });
  await (testProfile ? compileForTests() : compileForRelease());
  writeFileSync(stamp, sources);
}

export async function buildPackage({ dist = DIST, scriptsOnly = false } = {}) {
  if (!scriptsOnly) await compile();
  rmSync(dist, { recursive: true, force: true });
  mkdirSync(join(dist, 'embedded'), { recursive: true });
  writeFileSync(join(dist, 'embedded/package.json'), '{ "type": "commonjs", "sideEffects": true }\n');
  for (const module of MODULES) {
    const file = `${module.name}.wasm`;
    copyFileSync(join(made, module.name, file), join(dist, file));
    const key = embed(dist, module.name);
    await entries(dist, module, key);
    if (module.name === TESTING.name) await entries(dist, TESTING, key);
  }
  await buildScripts(dist);
  declarations(dist);
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const scriptsOnly = process.argv.includes('--scripts');
  if (!process.argv.includes('--sizes')) await buildPackage({ scriptsOnly });
  for (const { file, raw, packed } of sizes()) {
    console.log(`${file.padEnd(14)} ${String(raw).padStart(8)} bytes, ${String(packed).padStart(7)} as gzip`);
  }
}
