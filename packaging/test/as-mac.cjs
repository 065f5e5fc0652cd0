// Loaded first, this makes a Node program take the machine for a Mac.

Object.defineProperties(process, { platform: { value: 'darwin' }, arch: { value: 'arm64' } });
