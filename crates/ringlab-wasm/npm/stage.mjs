// Assembles the folders that are packed: the library, and the platform package with the binary.
//
// Each has two forms. Tarballs that users download must not name each other, because a package manager would ask its
// registry for that name. They also leave out `os` and `cpu`, with which a project that lists the platform package could
// not be installed on another platform. In a registry, the library selects the platform package through those fields.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { copyNpmManual } from '../../../packaging/manual.mjs';
import { PLATFORMS } from './bin/platforms.mjs';
import { buildPackage } from './build.mjs';
import { npmCommand } from './npm-command.mjs';
import { here, made, root, staged, testProfile } from './paths.mjs';

const LICENCES = ['LICENSE-MIT', 'LICENSE-APACHE'];
const NOTICES = 'THIRD-PARTY-NOTICES.txt';

export const version = /^version = "(.+)"$/m.exec(readFileSync(join(root, 'Cargo.toml'), 'utf8'))?.[1];
const manifest = JSON.parse(readFileSync(join(here, 'package.json'), 'utf8'));

/**
 * Builds the library and returns its folder.
 * @param {object} [options]
 * @param {string} [options.notices] The file with the third-party notices of the wasm modules.
 * @param {boolean} [options.forRegistry]
 */
export async function stageLibrary({ notices, forRegistry = false } = {}) {
  const optionalDependencies = Object.fromEntries(PLATFORMS.map((platform) => [`@ringlab/${platform}`, version]));
  const description = testProfile ? `An unoptimized development build. ${manifest.description}` : manifest.description;
  const fields = { ...manifest, description, devDependencies: undefined };
  startPackage(staged, fields, forRegistry && { optionalDependencies });
  await buildPackage({ dist: join(staged, 'dist') });
  cpSync(join(here, 'bin'), join(staged, 'bin'), { recursive: true });
  if (notices) cpSync(notices, join(staged, NOTICES));
  copyNpmManual(staged);
  return staged;
}

/**
 * Returns the folder of this machine's platform package.
 * @param {string} archive The folder of the release archive, which has the binary.
 * @param {{ forRegistry?: boolean }} [options]
 */
export function stageBinary(archive, { forRegistry = false } = {}) {
  const { platform, arch } = process;
  const folder = join(made, 'platform-package');
  const name = `@ringlab/${platform}-${arch}`;
  const description = `The ringlab command for ${platform} on ${arch}.`;
  // The static Linux binary contains glibc.
  const license = platform === 'linux' ? `(${manifest.license}) AND LGPL-2.1-or-later` : manifest.license;
  // `preferUnplugged` makes Yarn keep the binary out of its zip files, so that it can be run.
  startPackage(
    folder,
    { name, description, license, preferUnplugged: true },
    forRegistry && { os: [platform], cpu: [arch] },
  );
  writeFileSync(
    join(folder, 'README.md'),
    `# ${name}\n\n${description} Install the package \`ringlab\`, which runs it.\n`,
  );
  cpSync(join(archive, 'ringlab'), join(folder, 'bin/ringlab'));
  if (!testProfile) cpSync(join(archive, NOTICES), join(folder, NOTICES));
  return folder;
}

/**
 * Packs a staged folder and returns the path of the tarball.
 * @param {string} folder
 * @param {string} destination
 */
export function pack(folder, destination) {
  mkdirSync(destination, { recursive: true });
  const [npm, ...start] = npmCommand();
  const report = execFileSync(npm, [...start, 'pack', '--json', '--pack-destination', destination], {
    cwd: folder,
    encoding: 'utf8',
  });
  // npm 12 prints an object, and earlier versions an array.
  return join(destination, Object.values(JSON.parse(report))[0].filename);
}

/**
 * Replaces `folder` with one that has only a manifest and the licences.
 * @param {string} folder
 * @param {{ name: string } & Record<string, unknown>} fields
 * @param {Record<string, unknown> | false} registryFields The further fields of the form for a registry.
 */
function startPackage(folder, { name, ...fields }, registryFields) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  // npm refuses to publish a private package, so neither a test build nor the other form can be published by mistake.
  const published = {
    name,
    version,
    ...fields,
    ...registryFields,
    private: registryFields && !testProfile ? undefined : true,
  };
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(published, null, 2)}\n`);
  for (const licence of LICENCES) cpSync(join(root, licence), join(folder, licence));
}
