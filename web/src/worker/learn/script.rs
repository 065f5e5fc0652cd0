//! A lesson's dialogue with the user.

use crate::wire::learn::{Attempt, Picture, Prompt, Step};

/// An answer, or the question that is waiting for one.
pub(super) type Answered<T = ()> = Result<T, Prompt>;

pub(super) struct Script {
    step: Step,
    asked: usize,
}

impl Script {
    pub(super) fn run(attempt: Attempt, lesson: fn(&mut Self) -> Answered) -> Step {
        let step = Step {
            attempt,
            result: String::new(),
            pictures: Vec::new(),
            prompt: None,
        };
        let mut script = Self { step, asked: 0 };
        script.step.prompt = lesson(&mut script).err();
        // A link may hold choices that the lesson does not offer.
        let answered = script.asked - usize::from(script.step.prompt.is_some());
        script.step.attempt.choices.truncate(answered);
        script.step
    }

    /// Replaces what the user sees.
    pub(super) fn show(&mut self, result: String, pictures: impl Into<Vec<Picture>>) {
        self.step.result = result;
        self.step.pictures = pictures.into();
    }

    /// Offers a button for each option, and returns the one that the user chose.
    pub(super) fn choose<T: Copy>(
        &mut self,
        text: &str,
        options: &[T],
        label: impl Fn(T) -> String,
    ) -> Answered<T> {
        let choice = self.step.attempt.choices.get(self.asked);
        self.asked += 1;
        let chosen = choice.and_then(|&index| options.get(index));
        chosen.copied().ok_or_else(|| Prompt {
            text: text.to_owned(),
            actions: options.iter().copied().map(label).collect(),
        })
    }

    /// Offers a single button.
    pub(super) fn wait(&mut self, text: &str, action: &str) -> Answered {
        self.choose(text, &[()], |()| action.to_owned())
    }
}
