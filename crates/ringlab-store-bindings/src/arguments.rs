//! A buffer into which the package's `store/request.mjs` writes the strings and bytes of a read or a write,
//! one after another. That saves an allocation and a call into the module for each.

use std::cell::RefCell;

use wasm_bindgen::prelude::*;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Makes room for this many bytes of arguments, and returns their address, which is valid until the next call.
#[must_use]
#[wasm_bindgen(js_name = ringlabReserveArguments)]
pub fn reserve_arguments(bytes: usize) -> usize {
    BUFFER.with_borrow_mut(|buffer| {
        buffer.resize(bytes, 0);
        buffer.as_mut_ptr() as usize
    })
}

/// Calls `f` with the arguments that have these lengths.
pub(crate) fn with<const N: usize, R>(lengths: [usize; N], f: impl FnOnce([&[u8]; N]) -> R) -> R {
    BUFFER.with_borrow(|buffer| {
        let mut rest = &buffer[..];
        let mut arguments = [rest; N];
        for (argument, length) in arguments.iter_mut().zip(lengths) {
            (*argument, rest) = rest.split_at(length);
        }
        f(arguments)
    })
}

/// Converts an optional argument in ASCII, which is empty if it was omitted.
pub(crate) fn text(bytes: &[u8]) -> Option<String> {
    (!bytes.is_empty()).then(|| String::from_utf8(bytes.to_vec()).unwrap_or_default())
}
