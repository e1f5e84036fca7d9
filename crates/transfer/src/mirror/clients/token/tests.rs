use super::{MAX_RESPONSE_BYTES, TokenRequest, Tokens, proxy};
use productionkafka_kafka_client::Secret;
use productionkafka_kafka_client::connection::tls::{self, Trust};
use productionkafka_runtime::test_support::{Server, response};
use reqwest::Proxy;

const TOKEN: &str = r#"{"access_token": "granted", "expires_in": 300}"#;

fn provider(status: &str, body: &str) -> Server {
    Server::with_tls(vec![response(status, body)])
}

async fn get_token(provider: &Server, ca: &str, proxy: Option<Proxy>) -> Result<Vec<u8>, String> {
    let endpoint = format!("https://{}/token", provider.address);
    let secret = Secret::new("hunter2".to_owned());
    let request = TokenRequest {
        endpoint: &endpoint,
        scope: Some("a b"),
        id: "mirror",
        secret: &secret,
        tls: tls::anonymous(ca.as_bytes(), Trust::Given).unwrap(),
        proxy,
    };

    let tokens = Tokens::default();
    let token = tokens.current(request).await.map_err(|error| error.to_string())?;
    Ok(token.expose().to_vec())
}

fn through(server: &Server, exceptions: &str) -> Option<Proxy> {
    proxy(|name| match name {
        "https_proxy" => Some(format!("http://user:hunter3@{}", server.address)),
        "NO_PROXY" => Some(exceptions.to_owned()),
        _ => None,
    })
}

#[tokio::test]
async fn the_request_has_the_port_in_its_host_header() {
    let provider = provider("200 OK", TOKEN);

    let token = get_token(&provider, &provider.certificate, None).await.unwrap();

    assert_eq!(token, b"granted");
    let request = provider.requests().concat();
    for part in [
        "POST /token HTTP/1.1\r\n",
        format!("\r\nhost: {}\r\n", provider.address).as_str(),
        "\r\nauthorization: Basic bWlycm9yOmh1bnRlcjI=\r\n",
        "\r\n\r\ngrant_type=client_credentials&scope=a%20b",
    ] {
        assert!(request.contains(part), "{part}: {request}");
    }
}

#[tokio::test]
async fn a_proxy_is_asked_for_a_tunnel_and_does_not_see_the_login() {
    let provider = provider("200 OK", TOKEN);
    let gateway = Server::plain(vec![response("403 Forbidden", "")]);

    let error = get_token(&provider, &provider.certificate, through(&gateway, ""))
        .await
        .unwrap_err();

    let request = gateway.requests().concat();
    assert!(
        request.starts_with(&format!("CONNECT {} ", provider.address)),
        "{request}"
    );
    assert!(!request.contains("bWlycm9y"), "{request}");
    assert!(error.contains("tunnel"), "{error}");
    assert!(!error.contains("hunter"), "{error}");
}

#[tokio::test]
async fn a_provider_in_no_proxy_is_asked_directly() {
    for exceptions in ["*.example, 127.0.0.1", "127.0.0.0/8", "*"] {
        let provider = provider("200 OK", TOKEN);
        let gateway = Server::plain(vec![response("403 Forbidden", "")]);

        get_token(&provider, &provider.certificate, through(&gateway, exceptions))
            .await
            .unwrap();

        assert_eq!(gateway.requests(), Vec::<String>::new());
    }
}

#[tokio::test]
async fn a_refusal_a_redirect_and_an_oversized_answer_are_errors() {
    let oversized = " ".repeat(MAX_RESPONSE_BYTES) + TOKEN;
    for (status, body, reason) in [
        ("401 Unauthorized", "invalid_client", "401 Unauthorized: invalid_client"),
        (
            "307 Temporary Redirect\r\nlocation: /moved",
            "",
            "307 Temporary Redirect",
        ),
        ("200 OK", oversized.as_str(), "more than 65536 bytes"),
    ] {
        let provider = Server::with_tls(vec![response(status, body), response("200 OK", TOKEN)]);

        let error = get_token(&provider, &provider.certificate, None).await.unwrap_err();

        assert!(error.contains(reason), "{reason}: {error}");
        assert_eq!(provider.requests().len(), 1);
    }
}

#[tokio::test]
async fn an_untrusted_provider_gets_no_request_and_the_error_says_why() {
    let provider = provider("200 OK", TOKEN);
    let other = Server::with_tls(Vec::new());

    let error = get_token(&provider, &other.certificate, None).await.unwrap_err();

    assert!(error.contains("invalid peer certificate"), "{error}");
    assert_eq!(provider.requests(), Vec::<String>::new());
}

#[tokio::test]
async fn the_error_for_an_unreadable_answer_has_no_token() {
    let provider = provider("200 OK", r#""granted""#);

    let error = get_token(&provider, &provider.certificate, None).await.unwrap_err();

    assert!(error.contains("access_token") && !error.contains("granted"), "{error}");
}
