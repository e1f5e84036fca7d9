//! Serves the status page. Responses come from memory, and no request changes anything.

use super::page::{self, Page};
use super::runbook::Manual;
use super::snapshot::Overview;
use axum::Router;
use axum::extract::Request;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use percent_encoding::percent_decode_str;
use std::sync::Arc;

const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
                                       img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

pub enum Access {
    /// A NetworkPolicy decides who can connect.
    Open,
    /// The host name keeps web sites out (DNS rebinding), and the token other users of the computer. The token is the
    /// first part of the path, because a browser would send a cookie to all ports of the host.
    Local { port: u16, token: String },
}

pub struct PageServer {
    pub overview: Box<dyn Fn() -> Overview + Send + Sync>,
    pub access: Access,
    pub manual: Manual,
}

impl PageServer {
    pub fn routes(self) -> Router {
        let server = Arc::new(self);
        Router::new().fallback(move |request: Request| {
            let headers = [
                (header::CONTENT_SECURITY_POLICY, CONTENT_SECURITY_POLICY),
                (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
                (header::REFERRER_POLICY, "no-referrer"),
                (header::CACHE_CONTROL, "no-store"),
            ];
            std::future::ready((headers, server.route_request(&request)))
        })
    }

    fn route_request(&self, request: &Request) -> Response {
        if request.method() != Method::GET {
            return (
                StatusCode::METHOD_NOT_ALLOWED,
                [(header::ALLOW, "GET")],
                "the status page is read-only\n",
            )
                .into_response();
        }

        match self.file(request) {
            None => (
                StatusCode::FORBIDDEN,
                "open the address that `kubectl productionkafka ui` has printed\n",
            )
                .into_response(),
            Some("") => self.page_response(request),
            Some("page.css") => typed("text/css; charset=utf-8", page::STYLE),
            Some("page.js") => typed("text/javascript; charset=utf-8", page::SCRIPT),
            Some("icon.svg") => typed("image/svg+xml", page::ICON),
            Some(_) => (StatusCode::NOT_FOUND, "there is no such page\n").into_response(),
        }
    }

    /// The path below the page's address, if the request is allowed.
    fn file<'a>(&self, request: &'a Request) -> Option<&'a str> {
        let path = request.uri().path().strip_prefix('/')?;
        let Access::Local { port, token } = &self.access else {
            return Some(path);
        };

        let (given, file) = path.split_once('/')?;
        aws_lc_rs::constant_time::verify_slices_are_equal(given.as_bytes(), token.as_bytes()).ok()?;

        let host = request.headers().get(header::HOST)?;
        ["127.0.0.1", "localhost"]
            .iter()
            .any(|name| *host == format!("{name}:{port}"))
            .then_some(file)
    }

    fn page_response(&self, request: &Request) -> Response {
        let parameter = |name| {
            request
                .uri()
                .query()?
                .split('&')
                .find_map(|pair| pair.strip_prefix(name))
        };

        let mut overview = (self.overview)();
        let chosen = parameter("show=");
        if let Some(chosen) = chosen {
            overview.retain(|entry| page::id(entry) == chosen);
        }

        let accept = request.headers().get(header::ACCEPT);
        if parameter("format=") == Some("json")
            || accept.is_some_and(|accept| accept.as_bytes().starts_with(b"application/json"))
        {
            return typed("application/json", serde_json::json!(overview).to_string());
        }

        let filter = parameter("filter=").unwrap_or_default().replace('+', " ");
        typed(
            "text/html; charset=utf-8",
            Page {
                overview: &overview,
                manual: &self.manual,
                filter: &percent_decode_str(&filter).decode_utf8_lossy(),
            }
            .render(chosen),
        )
    }
}

fn typed(content_type: &'static str, body: impl IntoResponse) -> Response {
    ([(header::CONTENT_TYPE, content_type)], body).into_response()
}
