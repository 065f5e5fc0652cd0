//! What differs between a native test and one on `wasm32-unknown-unknown`: the environment, panics and files.

#[cfg(not(all(target_arch = "wasm32", target_os = "unknown")))]
pub(super) use self::native::{catch_panic, save, seed_variable};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
pub(super) use self::wasm::{catch_panic, save, seed_variable};

/// Stands for the message of a panic that has none, or whose message is out of reach.
const NO_MESSAGE: &str = "the test panicked";

#[cfg(not(all(target_arch = "wasm32", target_os = "unknown")))]
mod native {
    use std::io::Write as _;
    use std::panic::{self, AssertUnwindSafe};
    use std::path::{self, Path, PathBuf};
    use std::{env, fs, io};

    pub(crate) fn seed_variable() -> Option<String> {
        env::var_os("RINGLAB_SEED").map(|text| text.to_string_lossy().into_owned())
    }

    /// Calls `action`, and returns the message of its panic as an error.
    pub(crate) fn catch_panic<T>(action: impl FnOnce() -> T) -> Result<T, String> {
        panic::catch_unwind(AssertUnwindSafe(action)).map_err(|payload| {
            let formatted = payload.downcast_ref::<String>().map(String::as_str);
            let message = formatted.or_else(|| payload.downcast_ref::<&str>().copied());
            message.unwrap_or(super::NO_MESSAGE).to_owned()
        })
    }

    /// Writes a file in `directory`, or else in the temporary one. Returns its path, or what went wrong.
    pub(crate) fn save(
        directory: Option<&Path>,
        name: &str,
        text: &str,
    ) -> Result<PathBuf, String> {
        let directory = directory.map_or_else(env::temp_dir, Path::to_owned);
        let write = || -> io::Result<PathBuf> {
            fs::create_dir_all(&directory)?;
            let path = path::absolute(directory.join(name))?;
            // Others can write to the temporary directory, so an existing file may be a link.
            let _ = fs::remove_file(&path);
            fs::File::create_new(&path)?.write_all(text.as_bytes())?;
            Ok(path)
        };
        write().map_err(|error| {
            let directory = directory.display();
            format!("it could not be saved in {directory} ({error}); set `Options::directory`")
        })
    }
}

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
mod wasm {
    use std::cell::Cell;
    use std::panic::{self, AssertUnwindSafe};
    use std::path::{Path, PathBuf};
    use std::sync::Once;
    use std::thread;

    use wasm_bindgen::prelude::*;

    #[wasm_bindgen]
    extern "C" {
        /// A browser has no environment.
        #[wasm_bindgen(thread_local_v2, js_namespace = ["process", "env"])]
        static RINGLAB_SEED: Option<String>;

        #[wasm_bindgen(catch, js_namespace = Reflect)]
        fn apply(
            function: &mut dyn FnMut(),
            this: JsValue,
            arguments: Vec<JsValue>,
        ) -> Result<(), JsValue>;
    }

    thread_local! {
        static PANIC_MESSAGE: Cell<Option<String>> = const { Cell::new(None) };
    }

    pub(crate) fn seed_variable() -> Option<String> {
        RINGLAB_SEED.with(Option::clone)
    }

    /// Calls `action`, and returns the message of its panic as an error.
    ///
    /// A panic aborts with a trap, which only JavaScript can catch. So the call goes through JavaScript, as
    /// that of each test does in wasm-bindgen-test. What `action` owns is then never dropped.
    pub(crate) fn catch_panic<T>(action: impl FnOnce() -> T) -> Result<T, String> {
        record_panic_messages();
        PANIC_MESSAGE.take();
        let mut call = AssertUnwindSafe((Some(action), None));
        let mut run = || {
            let (action, output) = &mut *call;
            *output = action.take().map(|action| action());
        };
        // The exception is the trap, which says nothing about the cause.
        let _ = apply(&mut run, JsValue::UNDEFINED, Vec::new());
        let message = || {
            PANIC_MESSAGE
                .take()
                .unwrap_or_else(|| super::NO_MESSAGE.to_owned())
        };
        call.1.take().ok_or_else(message)
    }

    fn record_panic_messages() {
        static HOOK: Once = Once::new();
        // After an earlier test's abort, the thread counts as panicking for good, and cannot set a hook.
        if thread::panicking() {
            return;
        }
        HOOK.call_once(|| {
            let previous = panic::take_hook();
            panic::set_hook(Box::new(move |info| {
                PANIC_MESSAGE.set(info.payload_as_str().map(str::to_owned));
                previous(info);
            }));
        });
    }

    pub(crate) fn save(_: Option<&Path>, _: &str, _: &str) -> Result<PathBuf, String> {
        Err("WebAssembly cannot save it; run this seed natively to get a file".to_owned())
    }
}
