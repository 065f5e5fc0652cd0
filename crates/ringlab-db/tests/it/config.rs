//! The options of a `Database`.

use ringlab_db::{Config, Database, valkey};

#[tokio::test]
async fn the_options_of_nodes_are_refused_with_a_backend() {
    type Mistake = fn(&mut Config);
    let mistakes: [(&str, Mistake); 5] = [
        ("data", |config| config.data.push("other")),
        ("require_init", |config| config.require_init = true),
        ("nodes", |config| config.nodes = Some(1)),
        ("settings", |config| {
            config.settings.push(("r".into(), "1".into()))
        }),
        ("cache_bytes", |config| config.cache_bytes = 0),
    ];
    for (name, mistake) in mistakes {
        let mut config = Config::default();
        config.backend = Some(valkey::Options::new("not a URL"));
        mistake(&mut config);
        let error = Database::with_config(config).await.unwrap_err().to_string();
        assert!(
            error.contains(&format!("`Config::{name}` has no effect")),
            "{error}"
        );
    }
}
